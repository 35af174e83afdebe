#include "sidecar/core/status/holder_text.h"

#include <chrono>
#include <string_view>
#include <vector>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/text.h"

namespace tenure::status {

std::string HolderName(const std::string& holder, const std::string& identity) {
  const std::string_view name = PodOf(holder);
  const bool mixed_up = name == PodOf(identity) && holder != identity;
  return name.empty() || mixed_up ? holder : std::string(name);
}

std::string HolderAndGeneration(const std::string& holder,
                                const std::string& identity,
                                std::int64_t generation) {
  const std::string name = HolderName(holder, identity);
  return generation == 0 ? name
                         : name + ", generation " + std::to_string(generation);
}

std::string FreeAfter(Duration take_over) {
  return "free after " +
         TimeText(std::chrono::ceil<std::chrono::seconds>(take_over)) +
         " at the latest";
}

std::string ServerSilence(const LeaseStatus& status) {
  if (status.server_error.empty() && status.reason != "silence") return "";
  std::string text = "no answer from the API server";
  if (!status.server_silent) {
    text += " yet";
  } else if (*status.server_silent >= std::chrono::seconds(1)) {
    text += " for " + TimeText(std::chrono::floor<std::chrono::seconds>(
                          *status.server_silent));
  }
  return status.server_error.empty() ? text : text + ": " + status.server_error;
}

std::string HolderText(const LeaseStatus& status) {
  if (!status.holder.empty() && status.holder == status.identity) {
    return "its own term has ended";
  }
  const bool silent = !ServerSilence(status).empty();
  if (!status.holder.empty()) {
    return (silent ? "last seen held by " : "held by ") +
           HolderAndGeneration(status.holder, status.identity,
                               status.holder_generation);
  }
  if (silent) return "last seen held by nobody";
  // A Lease that was made, deleted or emptied just now is not free yet.
  const bool soon = status.refusal.empty() && status.take_over > Duration{0};
  return soon ? "nobody holds it; it is " + FreeAfter(status.take_over)
              : "nobody holds it";
}

std::string WhyNotHeld(const LeaseStatus& status) {
  std::vector<std::string> reasons{
      ServerSilence(status),
      status.certainty == Certainty::kStandby ? HolderText(status) : "",
      status.refusal};
  std::erase(reasons, "");
  return Joined(reasons, "; ");
}

}  // namespace tenure::status
