// GroupRuntime: everything that `--group` adds to a sidecar. One thread renews
// the member's Lease, and another serves locks and shards.
//
// Thread safety: Start, Drain and Finish from the main thread; the port from
// any.
#ifndef TENURE_DAEMON_GROUP_RUNTIME_H_
#define TENURE_DAEMON_GROUP_RUNTIME_H_

#include <memory>
#include <string>

#include "sidecar/config/sidecar_setup.h"
#include "sidecar/daemon/report/reporter.h"
#include "sidecar/daemon/telemetry/telemetry.h"
#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/kubernetes/ports/group_port.h"
#include "sidecar/support/base/error.h"

namespace tenure::daemon {

class GroupRuntime : public GroupPort {
 public:
  // The arguments must outlive the result.
  static std::unique_ptr<GroupRuntime> New(const config::SidecarSetup& setup,
                                           access::AccessSource* access,
                                           const std::string& name_space,
                                           const std::string& identity,
                                           telemetry::Telemetry* telemetry,
                                           report::Reporter* runs);

  // Starts the threads. Errors: kUnavailable.
  virtual Result<void> Start() = 0;
  // SIGTERM: refuses new callers, drains the shards, and waits for the grants.
  virtual void Drain(Duration limit) = 0;
  // After Drain: waits at most `step`. True once the member has left the group
  // or the limit has passed; its threads have then ended.
  virtual bool Finish(Duration step) = 0;
  virtual bool left() const = 0;
};

}  // namespace tenure::daemon

#endif  // TENURE_DAEMON_GROUP_RUNTIME_H_
