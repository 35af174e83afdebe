#include "sidecar/cron/schedule.h"

#include <chrono>

#include "sidecar/base/duration_text.h"

namespace tenure::cron {

struct Schedule::Rules {
  std::chrono::microseconds every{0};
};

Result<Schedule> Schedule::Parse(std::string_view expression,
                                 std::string_view zone) {
  constexpr std::string_view kEvery = "@every ";
  if (!expression.starts_with(kEvery)) {
    return Fail(ErrorCode::kInvalidArgument, "expected @every DURATION");
  }
  const auto every = ParseDuration(expression.substr(kEvery.size()));
  if (!every) return std::unexpected(every.error());
  if (*every < std::chrono::seconds(1)) {
    return Fail(ErrorCode::kInvalidArgument, "expected at least 1s");
  }
  Schedule schedule;
  schedule.expression_ = expression;
  schedule.zone_ = zone.empty() ? "UTC" : zone;
  schedule.rules_ = std::make_shared<Rules>(
      Rules{std::chrono::floor<std::chrono::seconds>(*every)});
  return schedule;
}

std::optional<WallTime> Schedule::Next(WallTime time) const {
  const std::optional<WallTime> latest = Latest(time);
  if (!latest) return std::nullopt;
  return WallTime{latest->since_epoch + rules_->every};
}

std::optional<WallTime> Schedule::Latest(WallTime time) const {
  if (rules_ == nullptr || time < WallTime{}) return std::nullopt;
  return WallTime{time.since_epoch - time.since_epoch % rules_->every};
}

}  // namespace tenure::cron
