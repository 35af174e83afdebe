// ObserveJobs says when the Tenure resource may no longer match the records of
// a group's scheduled jobs:
//
// - This member has written a record, or may have.
// - The next change after that write moves the overdue time, as a pause does.
//   The operator's report may have come before this member's.
// - It has listed the group, or removed a member. A queued report is lost only
//   with its sidecar, which is then replaced or removed.
//
// So an idle job causes no report, and a firing causes them in one member.
//
// Thread safety: it belongs to the loop that calls it.
#ifndef TENURE_REPORT_JOB_OBSERVER_H_
#define TENURE_REPORT_JOB_OBSERVER_H_

#include <functional>
#include <memory>
#include <string>

#include "sidecar/coordinator/group_port.h"
#include "sidecar/report/job_hints.h"

namespace tenure::report {

// Passes everything on to `store`.
std::unique_ptr<GroupStore> ObserveJobs(std::unique_ptr<GroupStore> store,
                                        const std::string& group,
                                        std::function<void(JobHints)> report);

}  // namespace tenure::report

#endif  // TENURE_REPORT_JOB_OBSERVER_H_
