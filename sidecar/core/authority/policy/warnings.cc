#include "sidecar/core/authority/policy/warnings.h"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "sidecar/core/authority/kernel/generation.h"

namespace tenure {

std::string EndsAfterWorkWarning(const LeaseKernel& kernel) {
  const LeaseRecord& record = kernel.record();
  const auto to = HandedTo(record);
  if (!kernel.WorkRuns() || (record.paused.empty() && !to)) {
    return "";
  }
  const std::string order =
      record.paused.empty()
          ? "handed over" + (to->empty() ? "" : " to " + std::string(*to))
          : "paused: " + record.paused;
  return "The lease is to be " + order +
         ". That waits for the work that runs here under `tenure exec`; if "
         "it never ends by itself, delete this pod";
}

std::string ForeignElectorWarning(const LeaseKernel& kernel) {
  const std::string& holder = kernel.record().holder;
  if (!kernel.observation().ForeignElectorHolds() ||
      holder == kernel.options().identity)
    return "";
  if (kernel.options().times.foreign_contenders) {
    // client-go before 0.27, and the electors of other languages.
    const std::int32_t ours = kernel.options().times.lease_duration_seconds;
    const std::int32_t theirs = kernel.record().duration_seconds.value_or(ours);
    if (theirs >= ours) return "";
    const std::string duration = std::to_string(theirs) + "s";
    return holder + " took this Lease with a lease duration of " + duration +
           ". Many such programs wait that long for any holder, so they could "
           "take the lease while a Tenure sidecar holds it: set "
           "--lease-duration=" +
           duration + " on every sidecar, or a longer one there";
  }
  return holder +
         " took this Lease and is not a Tenure sidecar. Such programs "
         "measure the lease differently, so two could hold at once: set "
         "--foreign-contenders on every sidecar, or use a Lease of its own";
}

std::string LowVersionWarning(const LeaseKernel& kernel) {
  const std::int64_t version =
      GenerationOfVersion(kernel.observation().resource_version())
          .value_or(kMaxGeneration);
  if (kernel.term().generation <= version + 1) {
    return "";
  }
  return "The generation " + std::to_string(kernel.term().generation) +
         " is above the resource version of the Lease (was the cluster or its "
         "datastore moved or restored?). Do not delete this Lease before you "
         "set --min-generation=" +
         std::to_string(kernel.term().generation) +
         " on every sidecar: a new one would begin below it, and the store "
         "would refuse every write";
}

std::string LongDurationWarning(const LeaseKernel& kernel) {
  const Duration longest = std::max<Duration>(
      kernel.options().max_foreign_duration,
      std::chrono::seconds(kernel.options().times.lease_duration_seconds));
  const std::int32_t seconds = kernel.observation().SecondsGood();
  if (std::chrono::seconds(seconds) <= longest ||
      kernel.record().holder == kernel.options().identity ||
      kernel.observation().FreeIn(kernel.now().instant) == Duration{0}) {
    return "";
  }
  return "This Lease recorded a duration of " + std::to_string(seconds) +
         "s, above the expected maximum. Its holder may count on it, so it is "
         "waited for. If you know that this holder is dead, free the Lease by "
         "hand: remove its annotation " +
         std::string(kWriteAnnotation) +
         ", set holderIdentity to \"\" and leaseDurationSeconds to 1";
}

std::string RunsNotKeptWarning() {
  return "The API server does not keep what `exec --once` records, the "
         "annotation " +
         std::string(kRunsAnnotation) +
         " of this Lease, so runs may happen twice: exempt this Lease from "
         "the admission policy that changes it";
}

}  // namespace tenure
