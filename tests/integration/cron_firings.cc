// Prints the firings of schedules, for the comparison in cron_oracle.
//
// Reads three lines for each case: expression, zone and Unix time. Answers with
// one: "refused MESSAGE", or the latest firing and the next four (-1: none).
#include <chrono>
#include <cstdint>
#include <iostream>
#include <optional>
#include <string>

#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/cron/schedule.h"

namespace {

std::int64_t UnixTime(std::optional<tenure::WallTime> time) {
  return time ? time->since_epoch / std::chrono::seconds(1) : -1;
}

}  // namespace

int main() {
  std::string expression;
  std::string zone;
  std::string start;
  while (std::getline(std::cin, expression) && std::getline(std::cin, zone) &&
         std::getline(std::cin, start)) {
    const auto schedule = tenure::cron::Schedule::Parse(expression, zone);
    if (!schedule) {
      std::cout << "refused " << schedule.error().message << '\n';
      continue;
    }
    std::optional<tenure::WallTime> time =
        tenure::WallTime{std::chrono::seconds(
            tenure::ReadNumber<std::int64_t>(start).value_or(0))};
    std::cout << UnixTime(schedule->Latest(*time));
    for (int i = 0; i < 4; ++i) {
      if (time) time = schedule->Next(*time);
      std::cout << ' ' << UnixTime(time);
    }
    std::cout << '\n';
  }
}
