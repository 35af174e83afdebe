#include "sidecar/server/grant_parameters.h"

#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "sidecar/authority/run_id_checks.h"
#include "sidecar/base/duration_text.h"
#include "sidecar/base/text.h"
#include "sidecar/group/options.h"
#include "sidecar/http/json.h"
#include "sidecar/http/query.h"

namespace tenure::server {
namespace {

constexpr std::size_t kLongestGrantId = 64;
// Longer waits would overflow a timer, and mean the same to a caller.
constexpr Duration kAsGoodAsForever = std::chrono::hours(24 * 365);

std::unexpected<Error> Invalid(std::string message) {
  return Fail(ErrorCode::kInvalidArgument, std::move(message));
}

// Calls `read` with the value of `name`, if the query has it.
template <typename Read>
Result<void> IfGiven(std::string_view query, const std::string& name,
                     const Read& read) {
  const Result<std::optional<std::string>> text = http::QueryValue(query, name);
  if (!text) return std::unexpected(text.error());
  if (!text->has_value()) return {};
  const Result<void> done = read(**text);
  if (done) return {};
  return Invalid(name + ": " + done.error().message);
}

Result<void> ReadWait(const std::string& text, bool acquires, Duration* wait) {
  const Result<Duration> read =
      text == "forever" ? Duration::max() : ParseDuration(text);
  if (!read) return std::unexpected(read.error());
  if (!acquires && *read > kLongestGrantQuery) {
    return Invalid("expected at most " + TimeText(kLongestGrantQuery) +
                   ", found " + text);
  }
  *wait = *read >= kAsGoodAsForever ? Duration::max() : AtLeastZero(*read);
  return {};
}

Result<void> ReadCode(const std::string& text, std::optional<int>* code) {
  const std::optional<std::uint8_t> read = ReadNumber<std::uint8_t>(text);
  if (!read) return Invalid("expected an exit code from 0 to 255");
  *code = *read;
  return {};
}

Result<void> CheckRun(const std::string& id) {
  std::string error = RunIdError(id, "the id");
  if (error.empty()) return {};
  return Invalid(std::move(error));
}

Result<void> CheckKey(const std::string& key) {
  const bool fits = !key.empty() && key.size() <= group::kMaxKeyBytes;
  // Bytes that are no UTF-8 do not survive JSON.
  if (fits && http::JsonOrNull(http::JsonText(key)) == key) return {};
  return Invalid(
      "expected 1 to " + std::to_string(group::kMaxKeyBytes) +
      " bytes of UTF-8, found " +
      (fits ? "other bytes" : std::to_string(key.size()) + " bytes"));
}

Result<void> ReadShards(const std::string& text, std::int32_t* shards) {
  *shards = ReadNumber<std::int32_t>(text).value_or(0);
  if (*shards >= 1 && *shards <= group::kMaxShards) return {};
  return Invalid("expected a count from 1 to " +
                 std::to_string(group::kMaxShards) + ", found " +
                 OneLine(text, 40));
}

Result<void> ReadHold(const std::string& text, Duration* hold) {
  const Result<Duration> read = ParseDuration(text);
  if (!read) return std::unexpected(read.error());
  *hold = *read;
  return {};
}

}  // namespace

Result<GrantParameters> ReadGrantParameters(std::string_view query,
                                            Acquires what) {
  const bool acquires = what != Acquires::kNothing;
  GrantParameters read;
  using Text = const std::string&;
  for (const Result<void>& done : {
           IfGiven(query, "grant",
                   [&](Text text) -> Result<void> {
                     read.grant = text;
                     return {};
                   }),
           IfGiven(query, "run",
                   [&](Text text) { return CheckRun(read.run = text); }),
           IfGiven(
               query, "wait",
               [&](Text text) { return ReadWait(text, acquires, &read.wait); }),
           IfGiven(query, "key",
                   [&](Text text) { return CheckKey(read.key = text); }),
           IfGiven(query, "shards",
                   [&](Text text) { return ReadShards(text, &read.shards); }),
           IfGiven(
               query, "holdAtLeast",
               [&](Text text) { return ReadHold(text, &read.hold.at_least); }),
           IfGiven(
               query, "holdAtMost",
               [&](Text text) { return ReadHold(text, &read.hold.at_most); }),
           IfGiven(query, "code",
                   [&](Text text) { return ReadCode(text, &read.code); }),
       }) {
    if (!done) return std::unexpected(done.error());
  }
  if (!acquires &&
      (read.grant.empty() || read.grant.size() > kLongestGrantId)) {
    return Invalid("expected ?grant=ID, with the id that came with the grant");
  }
  if ((what == Acquires::kLock || what == Acquires::kRunByKey) &&
      read.key.empty()) {
    return Invalid("expected ?key=NAME");
  }
  if (what == Acquires::kRunByKey && read.run.empty()) {
    return Invalid("expected ?run=ID");
  }
  if (what == Acquires::kWorker && read.shards == 0)
    return Invalid("expected ?shards=COUNT");
  for (const auto& [name, flag] :
       {std::pair{"bind", &read.bind}, std::pair{"release", &read.release}}) {
    const Result<bool> value = http::QueryFlag(query, name);
    if (!value) return std::unexpected(value.error());
    *flag = *value;
  }
  return read;
}

}  // namespace tenure::server
