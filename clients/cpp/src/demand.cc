#include "demand.h"

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

namespace tenure {
namespace {

constexpr std::size_t kLongestKey = 512;

std::string Parameter(const std::string& name, const std::string& value) {
  return value.empty() ? "" : "&" + name + "=" + PercentEncoded(value);
}

std::string Quoted(const std::string& text) { return '"' + text + '"'; }

}  // namespace

std::string Demand::Target() const {
  if (kind == GrantKind::kWorker) {
    return "/v1/join?bind=true" + Parameter("shards", std::to_string(shards));
  }
  std::string route = "/v1/term";
  if (kind == GrantKind::kLock) route = run.empty() ? "/v1/lock" : "/v1/once";
  const std::string hold_text =
      hold.count() == 0 ? "" : std::to_string(hold.count()) + "ms";
  return route + "?bind=true" + Parameter("lease", lease) +
         Parameter("key", key) + Parameter("run", run) +
         Parameter("holdAtLeast", hold_text);
}

// By default a run lapses only until its first query, so that a process which
// froze while it waited stalls nobody.
std::string Demand::Headers() const {
  return run.empty() || lapse ? "Tenure-Lapse: yes\r\n"
                              : "Tenure-Lapse: unconfirmed\r\n";
}

std::string Demand::Subject() const {
  if (kind == GrantKind::kWorker) return "this pod's shards";
  if (!run.empty()) {
    return "run " + Quoted(run) + (key.empty() ? "" : " of key " + Quoted(key));
  }
  if (!key.empty()) return "lock " + Quoted(key);
  return lease.empty() ? "the lease" : "lease " + Quoted(lease);
}

std::string Demand::Remedy() const {
  const std::string wait = "allow a longer timeout";
  if (kind != GrantKind::kTerm) {
    return wait + "; `tenure locks` shows the holder";
  }
  if (run.empty()) return wait + ", or move the lease with `tenure hand-over`";
  return wait + ", or set OnceOptions::key, which needs no lease";
}

std::string PercentEncoded(const std::string& text) {
  constexpr std::string_view kHex = "0123456789ABCDEF";
  constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyz0123456789-";
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (kPlain.find(c) != std::string_view::npos) {
      encoded += c;
    } else {
      encoded += {'%', kHex[byte / 16U], kHex[byte % 16U]};
    }
  }
  return encoded;
}

std::string KeyError(const std::string& key) {
  if (!key.empty() && key.size() <= kLongestKey) return "";
  return "the key must be 1 to " + std::to_string(kLongestKey) +
         " bytes of UTF-8";
}

}  // namespace tenure
