// JobHints name the scheduled jobs whose entries in the Tenure resource may be
// out of date. Only the records themselves are published, never a hint.
//
// Thread safety: these are values.
#ifndef TENURE_REPORT_JOB_HINTS_H_
#define TENURE_REPORT_JOB_HINTS_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "sidecar/base/instant.h"

namespace tenure::report {

inline constexpr std::size_t kMaxPublishedJobs = 512;  // as in the CRD

struct JobHint {
  // The record is read in any case. Otherwise, it is read only if the Tenure
  // does not show `overdue`.
  bool changed = false;
  std::optional<WallTime> overdue;
};

using JobHints = std::map<std::string, JobHint>;  // by key

}  // namespace tenure::report

#endif  // TENURE_REPORT_JOB_HINTS_H_
