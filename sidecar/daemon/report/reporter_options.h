// The composition root gives these to the Reporter: what it reports, and where
// the results go.
//
// Thread safety: these are values.
#ifndef TENURE_REPORT_REPORTER_OPTIONS_H_
#define TENURE_REPORT_REPORTER_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "sidecar/daemon/report/documents.h"
#include "sidecar/daemon/report/report.h"
#include "sidecar/support/base/error.h"

namespace tenure::report {

struct ReporterOptions {
  bool events = false;
  bool tenure_resource = false;
  bool label_pod = false;
  bool single_holder = false;  // one lease, and no slots
  Source source;
  std::string group;  // may be empty
  std::string user_agent;
  std::uint64_t jitter_seed = 0;
};

// This describes one request about the holder, for the log.
struct HolderOutcome {
  const char* report = "";  // "Events", ...
  Topic topic = Topic::kTenure;
  int status = 0;     // 0 if no response came
  std::string error;  // the cause and the remedy; empty after a success
  // The topic is now tried only seldom. This is true once in a row of refusals.
  bool refused = false;
  // The Tenure cannot be read, for a lasting reason. This is true at most once.
  bool unreadable = false;
};

// They are called on the report thread or in Flush, and must not block.
struct ReporterCallbacks {
  // The generations of the lease with this index must exceed `floor`.
  std::function<void(std::size_t lease, std::int64_t floor)> on_floor;
  // If it is set, a standby repeats its label until the response shows
  // OtherContainersReady, or never will. It is called once.
  std::function<void()> on_containers_ready;
  std::function<void(const HolderOutcome&)> on_holder_outcome;
  // A report about runs failed for the first time in a row, or Flush could
  // not wait for an attempt.
  std::function<void(const Error&)> on_run_failure;
  // Whether a member of the group waits to store a result in this Lease.
  std::function<bool(const std::string& lease)> is_awaited;
};

}  // namespace tenure::report

#endif  // TENURE_REPORT_REPORTER_OPTIONS_H_
