#include "lab/api_server/storage.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

#include "lab/api_server/lease_rules.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"
#include "sidecar/support/os/clock.h"

namespace tenure::api_server {
namespace {

// The largest that etcd can count to.
constexpr std::uint64_t kLastVersion = (std::uint64_t{1} << 63U) - 1;

std::optional<std::uint64_t> ReadVersion(const std::string& text) {
  const auto value = ReadNumber<std::uint64_t>(text);
  return value > 0U && value <= kLastVersion ? value : std::nullopt;
}

// Two changes within one reading of the clock still differ, and a clock that is
// set back takes no version back.
std::uint64_t NextByClock(std::uint64_t last) {
  const std::chrono::nanoseconds now = os::ReadClocks().wall.since_epoch;
  return std::max(last + 1, static_cast<std::uint64_t>(now.count()));
}

std::uint64_t NextByOne(std::uint64_t last) { return last + 1; }

http::Reply WrongStorage(const std::string& why) {
  return Refusal(400, "BadRequest", "storage: " + why);
}

}  // namespace

Result<void> MoveStorage(const std::string& text, LeaseTable* table) {
  if (text == "clock") {
    table->Move(NextByClock(0), &NextByClock);
    return {};
  }
  const auto first = ReadVersion(text);
  if (!first) {
    return Fail(ErrorCode::kInvalidArgument,
                "resource versions: expected where to count from, 1 to " +
                    std::to_string(kLastVersion) + ", or clock, found \"" +
                    text + "\"");
  }
  table->Move(*first, &NextByOne);
  return {};
}

http::Reply HandleStorage(const http::Request& request, LeaseTable* table) {
  if (request.method == "POST") {
    const ApiResult<nlohmann::json> body = ReadObject(request.body);
    if (!body) return body.error();
    if (body->size() != 1 || !body->front().is_string()) {
      return WrongStorage(R"(expected {"versions": "clock"}, )"
                          R"({"versions": "41"} or {"restore": "41"})");
    }
    const std::string& what = body->begin().key();
    const std::string text = body->front();
    if (what == "versions") {
      const Result<void> moved = MoveStorage(text, table);
      if (!moved) return WrongStorage(moved.error().message);
    } else if (what == "restore") {
      const auto version = ReadVersion(text);
      if (!version || !table->Restore(*version)) {
        return WrongStorage("restore: expected a version from " +
                            std::to_string(table->compacted()) + " to " +
                            std::to_string(table->version()) + ", found \"" +
                            text + "\"");
      }
    } else {
      return WrongStorage(what + ": unknown field");
    }
  } else if (request.method != "GET") {
    return Refusal(405, "MethodNotAllowed", "expected GET or POST");
  }
  return JsonReply(
      200,
      http::JsonText({{"resourceVersion", std::to_string(table->version())}}));
}

}  // namespace tenure::api_server
