// The log lines about reports to Kubernetes. The default Role omits the reports
// that a pod sends by default, so their refusal gets one calm line each.
//
// Thread safety: the callbacks may be called from any thread.
#ifndef TENURE_DAEMON_REPORT_LINES_H_
#define TENURE_DAEMON_REPORT_LINES_H_

#include "sidecar/config/sidecar_setup.h"
#include "sidecar/daemon/report/reporter_options.h"
#include "sidecar/daemon/telemetry/telemetry.h"

namespace tenure::daemon {

// Sets all callbacks but on_floor. `telemetry` must outlive them.
report::ReporterCallbacks ReportLines(const config::SidecarSetup& setup,
                                      telemetry::Telemetry* telemetry);

}  // namespace tenure::daemon

#endif  // TENURE_DAEMON_REPORT_LINES_H_
