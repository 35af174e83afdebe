#include "sidecar/daemon/direct_access.h"

#include <chrono>
#include <expected>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/authority/kernel/lease_record.h"
#include "sidecar/authority/run_id.h"
#include "sidecar/base/deadline.h"
#include "sidecar/base/error.h"
#include "sidecar/base/instant.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/sidecar_setup.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/daemon/access_choice.h"
#include "sidecar/daemon/build_info.h"
#include "sidecar/kube/lease_client.h"
#include "sidecar/os/clock.h"
#include "sidecar/os/pause.h"

namespace tenure::daemon {
namespace {

using std::chrono::seconds;
using Lookup = Result<kube::NamedLease>;

// Short, because the pod's own API server may be blocked for good.
constexpr Duration kFirstTimeout = seconds(2);
constexpr Duration kRetryTimeout = seconds(10);
// How long one place may stay unreadable while the other one answers.
constexpr Duration kPatience = seconds(30);
constexpr char kRemedy[] =
    "; choose with --namespace and --kubeconfig, which is /dev/null for the "
    "pod's own cluster";

enum class Choice { kCurrent, kCurrentOfTwo, kEarlier, kConflict, kUnknown };

// Whether it is certain that this caller has no Lease there.
bool IsAbsent(const Lookup& lookup) {
  if (lookup) return false;
  const ErrorCode code = lookup.error().code;
  return code == ErrorCode::kNotFound || code == ErrorCode::kForbidden ||
         code == ErrorCode::kInvalidArgument;
}

// Whether using `current` would repeat a run, or overlap with a holder of an
// earlier release. Those holders report no activity.
bool Conflicts(const LeaseRecord& current, const LeaseRecord& earlier,
               const std::string& once) {
  if (!once.empty() && WasDone(once, earlier.runs)) {
    return !WasDone(once, current.runs);
  }
  return WrittenByHolder(earlier) &&
         ActivityOf(earlier) == Activity::kUnknown &&
         earlier.renew_time > current.renew_time;
}

Choice Choose(const Lookup& current, const Lookup& earlier,
              const std::string& once) {
  if (current) {
    // Two addresses can lead to one cluster.
    const bool two = earlier && earlier->record.uid != current->record.uid;
    if (!two) return Choice::kCurrent;
    if (Conflicts(current->record, earlier->record, once)) {
      return Choice::kConflict;
    }
    return ActivityOf(earlier->record) == Activity::kUnknown
               ? Choice::kCurrentOfTwo
               : Choice::kCurrent;
  }
  if (earlier) return IsAbsent(current) ? Choice::kEarlier : Choice::kUnknown;
  return IsAbsent(earlier) ||
                 earlier.error().code == ErrorCode::kUnauthenticated
             ? Choice::kCurrent
             : Choice::kUnknown;
}

// With slots, any one of them may be the only one that exists.
Lookup FindLease(const OpenedAccess& access,
                 const std::vector<std::string>& names, Duration timeout) {
  kube::LeaseClient client(access.source.get(),
                           std::string("tenure/") + BuildVersion(), timeout);
  Lookup found = Fail(ErrorCode::kNotFound, "");
  for (const std::string& name : names) {
    found = client.Read(access.name_space, name);
    if (found || found.error().code != ErrorCode::kNotFound) break;
  }
  return found;
}

std::string Place(const OpenedAccess& access) {
  return "namespace " + access.name_space + " at " +
         DescribeAccess(*access.source->Current());
}

// Waits out an outage of both places, as the sidecar would for either.
Result<Choice> ChoosePlace(const Result<OpenedAccess>& current,
                           const OpenedAccess& earlier,
                           const std::vector<std::string>& names,
                           const std::string& once) {
  Deadline give_up{os::ReadClocks().instant, kPatience};
  for (bool first = true;; first = false) {
    const Duration timeout = first ? kFirstTimeout : kRetryTimeout;
    const Lookup here = current ? FindLease(*current, names, timeout)
                                : std::unexpected(current.error());
    const Lookup there = FindLease(earlier, names, timeout);
    const Choice choice = Choose(here, there, once);
    if (choice != Choice::kConflict && choice != Choice::kUnknown)
      return choice;
    if (!current) return Choice::kCurrent;
    std::string problem =
        "cannot tell whether to use the lease in " + Place(*current) +
        " or, as earlier releases did, in " + Place(earlier) + ": ";
    if (choice == Choice::kConflict) {
      problem += "both exist, and the second records this run or is in use";
      return Fail(ErrorCode::kConflict, problem + kRemedy);
    }
    problem += (IsAbsent(here) ? there : here).error().message + kRemedy;
    const Instant now = os::ReadClocks().instant;
    if (!IsAbsent(here) && !there) give_up = Deadline{now, kPatience};
    if (give_up.Passed(now)) return Fail(ErrorCode::kConflict, problem);
    if (first) config::PrintProblem("waiting: " + problem);
    os::Pause(seconds(1));
  }
}

}  // namespace

Result<OpenedAccess> OpenDirectAccess(const config::SidecarSetup& setup,
                                      const config::Environment& environment,
                                      const std::string& once) {
  Result<OpenedAccess> current = OpenAccess(setup.settings, setup.origins,
                                            environment, Caller::kDirectExec);
  // The earlier releases had no groups.
  if (setup.leases.empty()) return current;
  std::optional<OpenedAccess> earlier = OpenEarlierAccess(
      setup.settings, environment, current ? &*current : nullptr);
  if (!earlier) return current;
  const Result<Choice> choice =
      ChoosePlace(current, *earlier, setup.leases, once);
  if (!choice) return std::unexpected(choice.error());
  if (*choice == Choice::kCurrentOfTwo) {
    current->differences.push_back(
        "using the lease in " + Place(*current) +
        ", which does not exclude earlier releases: they use the one in " +
        Place(*earlier) + kRemedy);
  }
  if (*choice != Choice::kEarlier) return current;
  earlier->differences.push_back("using the existing lease in " +
                                 Place(*earlier) +
                                 ", where kubectl would not look" + kRemedy);
  return *std::move(earlier);
}

}  // namespace tenure::daemon
