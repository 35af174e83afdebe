// ObserveKeyRuns tells the Reporter when this pod has stored runs by key.
//
// Thread safety: it belongs to the loop that calls it.
#ifndef TENURE_REPORT_RUN_OBSERVERS_H_
#define TENURE_REPORT_RUN_OBSERVERS_H_

#include <memory>

#include "sidecar/daemon/report/reporter.h"
#include "sidecar/kubernetes/ports/group_port.h"

namespace tenure::report {

// Passes everything on to `store`.
std::unique_ptr<GroupStore> ObserveKeyRuns(std::unique_ptr<GroupStore> store,
                                           Reporter* reporter);

}  // namespace tenure::report

#endif  // TENURE_REPORT_RUN_OBSERVERS_H_
