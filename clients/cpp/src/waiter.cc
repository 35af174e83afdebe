#include "waiter.h"

#include <chrono>
#include <cstddef>
#include <cstdio>
#include <optional>
#include <string>

#include "demand.h"
#include "grant.h"
#include "http_exchange.h"
#include "sidecar.h"

namespace tenure {
namespace {

constexpr std::size_t kLongestText = 1000;

std::string Field(const std::string& document, const std::string& name) {
  return Text(document, '"' + name + R"(":")", kLongestText);
}

std::string LeaseCause(const std::string& status, bool of_run) {
  std::string cause = Field(status, "certainty");
  if (cause == "held") {
    if (!of_run) return "";  // the refusal tells more, such as the limit
    return "this pod holds the lease, but another caller has the run, or the "
           "lease is moving or not renewed";
  }
  const std::string holder = Field(status, "holder");
  if (!holder.empty()) cause += "; the holder is " + holder;
  for (const char* name : {"refusal", "serverError"}) {
    const std::string detail = Field(status, name);
    if (!detail.empty()) cause += "; " + detail;
  }
  return cause;
}

std::string KeyCause(const std::string& list, const std::string& key) {
  for (const std::string& record : Objects(list)) {
    if (Field(record, "kind") != "lock" || Field(record, "key") != key)
      continue;
    const std::string holder = Field(record, "holder");
    return holder.empty() ? "the key is kept for a pod that has left"
                          : "the key is held by " + holder;
  }
  return "";
}

}  // namespace

void Log(const std::string& message) {
  static_cast<void>(std::fputs(("tenure: " + message + "\n").c_str(), stderr));
}

std::optional<std::string> Reminder::Due() {
  const BootTime now = SinceBoot();
  if (now < next_) return std::nullopt;
  next_ = now + kRemindEvery;
  const auto elapsed = std::chrono::floor<std::chrono::seconds>(now - began_);
  return std::to_string(elapsed.count()) + "s";
}

void Waiter::Remind() {
  if (const auto elapsed = reminder_.Due()) {
    Log("still waiting for " + demand_.Subject() + " after " + *elapsed + ": " +
        Cause());
  }
}

// Asks on another connection, because a new request would lose its place in the
// queue.
std::string Waiter::Cause() const {
  std::string cause;
  if (demand_.kind == GrantKind::kTerm) {
    const std::string query =
        demand_.lease.empty() ? "" : "?lease=" + PercentEncoded(demand_.lease);
    cause = LeaseCause(Grant::Inspect(address_, "/v1/status" + query),
                       !demand_.run.empty());
  } else if (demand_.kind == GrantKind::kLock) {
    cause = KeyCause(Grant::Inspect(address_, "/v1/locks"), demand_.key);
  }
  return cause.empty() ? refusal_ : cause;
}

}  // namespace tenure
