// Desk: the API server as a person with a kubeconfig asks it, without a
// sidecar.
//
// Thread safety: the main thread only.
#ifndef TENURE_CLI_DESK_H_
#define TENURE_CLI_DESK_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/base/error.h"
#include "sidecar/base/instant.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/settings.h"
#include "sidecar/daemon/access_choice.h"
#include "sidecar/kube/lease_client.h"

namespace tenure::cli {

// --namespace, --kubeconfig and --context, as `tenure run` has them.
std::vector<config::FlagSpec> DeskFlags();

class Desk {
 public:
  // Errors: kInvalidArgument, or what keeps it from reaching a cluster.
  static Result<Desk> Open(const config::ParsedFlags& flags,
                           const config::Environment& environment,
                           Duration limit);

  // The one that --lease or TENURE_LEASE names.
  Result<kube::NamedLease> Read();
  // Annotate sets the annotation to what `value` returns for the current Lease,
  // or removes it for nullopt. It retries on conflicts, which the holder's
  // renewals often cause.
  using Value = std::function<Result<std::optional<std::string>>(
      const LeaseRecord& record)>;
  Result<void> Annotate(const std::string& annotation, const Value& value);

  kube::LeaseClient& leases() { return *leases_; }
  const std::string& name_space() const { return name_space_; }
  const std::string& lease() const { return lease_; }  // "": not one was named

 private:
  Desk(daemon::OpenedAccess access, const config::Settings& settings,
       Duration limit);

  daemon::OpenedAccess access_;
  std::unique_ptr<kube::LeaseClient> leases_;
  std::string name_space_;
  std::string lease_;
};

// What a verb exits with.
int CodeForError(const Error& error);

}  // namespace tenure::cli

#endif  // TENURE_CLI_DESK_H_
