#include "sidecar/daemon/server/grant_parameters.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "sidecar/core/authority/run_id_checks.h"
#include "sidecar/core/group/options.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"
#include "sidecar/support/http/query.h"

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

Result<void> ReadExitCode(const std::string& text, std::optional<int>* code) {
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

Result<void> ReadSwitch(std::string_view query, const char* name, bool* flag) {
  const Result<bool> value = http::QueryFlag(query, name);
  if (!value) return std::unexpected(value.error());
  *flag = *value;
  return {};
}

// `done`, or an error if it succeeded without the parameter.
Result<void> Required(Result<void> done, bool given, const char* expected) {
  if (!done || given) return done;
  return Invalid(expected);
}

using Text = const std::string&;

}  // namespace

Result<void> ReadDuration(std::string_view query, const char* name,
                          Duration* duration) {
  return IfGiven(query, name, [&](Text text) -> Result<void> {
    const Result<Duration> read = ParseDuration(text);
    if (!read) return std::unexpected(read.error());
    *duration = *read;
    return {};
  });
}

Result<void> ReadRequiredGrant(std::string_view query, GrantParameters* read) {
  const auto done = IfGiven(query, "grant", [&](Text text) -> Result<void> {
    read->grant = text;
    return {};
  });
  return Required(done,
                  !read->grant.empty() && read->grant.size() <= kLongestGrantId,
                  "expected ?grant=ID, with the id that came with the grant");
}

Result<void> ReadRequiredKey(std::string_view query, GrantParameters* read) {
  const auto done = IfGiven(
      query, "key", [&](Text text) { return CheckKey(read->key = text); });
  return Required(done, !read->key.empty(), "expected ?key=NAME");
}

Result<void> ReadRequiredShards(std::string_view query, GrantParameters* read) {
  const auto done = IfGiven(query, "shards", [&](Text text) {
    return ReadShards(text, &read->shards);
  });
  return Required(done, read->shards != 0, "expected ?shards=COUNT");
}

Result<void> ReadRun(std::string_view query, GrantParameters* read) {
  return IfGiven(query, "run",
                 [&](Text text) { return CheckRun(read->run = text); });
}

Result<void> ReadRequiredRun(std::string_view query, GrantParameters* read) {
  const auto done = ReadRun(query, read);
  return Required(done, !read->run.empty(), "expected ?run=ID");
}

Result<void> ReadCode(std::string_view query, GrantParameters* read) {
  return IfGiven(query, "code",
                 [&](Text text) { return ReadExitCode(text, &read->code); });
}

Result<void> ReadRequiredCode(std::string_view query, GrantParameters* read) {
  const auto done = ReadCode(query, read);
  return Required(done, read->code.has_value(),
                  "expected ?code=N, the exit code of the work");
}

Result<void> ReadAcquireWait(std::string_view query, GrantParameters* read) {
  return IfGiven(query, "wait",
                 [&](Text text) { return ReadWait(text, true, &read->wait); });
}

Result<void> ReadQueryWait(std::string_view query, GrantParameters* read) {
  return IfGiven(query, "wait",
                 [&](Text text) { return ReadWait(text, false, &read->wait); });
}

Result<void> ReadHoldAtLeast(std::string_view query, GrantParameters* read) {
  return ReadDuration(query, "holdAtLeast", &read->hold.at_least);
}

Result<void> ReadHoldAtMost(std::string_view query, GrantParameters* read) {
  return ReadDuration(query, "holdAtMost", &read->hold.at_most);
}

Result<void> ReadBind(std::string_view query, GrantParameters* read) {
  return ReadSwitch(query, "bind", &read->bind);
}

Result<void> ReadRelease(std::string_view query, GrantParameters* read) {
  return ReadSwitch(query, "release", &read->release);
}

Result<void> ReadJobOptions(std::string_view query, GrantParameters* read) {
  Result<void> decoded;
  auto spec = cron::ReadJobSpec([&](const cron::JobOption& option) {
    const auto text = http::QueryValue(query, option.parameter);
    if (!text) decoded = std::unexpected(text.error());
    return cron::GivenOption{option.parameter, text.value_or(std::nullopt)};
  });
  if (!decoded) return decoded;
  if (!spec) return std::unexpected(spec.error());
  read->job = std::make_shared<const cron::JobSpec>(*std::move(spec));
  read->wait = Duration::max();
  return {};
}

Result<void> ReadErrorText(std::string_view query, GrantParameters* read) {
  return IfGiven(query, "error", [&](Text text) -> Result<void> {
    read->error = text;
    return {};
  });
}

Result<void> ReadWithdraw(std::string_view query, GrantParameters* read) {
  return ReadSwitch(query, "withdraw", &read->withdraw);
}

Result<void> ReadWorkerTrial(std::string_view query, GrantParameters* read) {
  return IfGiven(query, "trial", [&](Text text) -> Result<void> {
    read->trial = WorkerTrialNamed(text);
    if (read->trial) return {};
    return Invalid("expected pending, proven or unready");
  });
}

}  // namespace tenure::server
