// AdminClient is the API client of the administrative subcommands: check, free,
// hand-over, list, locks, offset and runs. They talk to the API server
// directly, because they must work from a workstation and when no sidecar is
// alive.
//
// A subcommand adds ClusterFlags to its flags and calls Open. It then sends
// blocking requests over one connection, and passes an error to CodeForError.
// So all of them find the same cluster and namespace, and share their exit
// codes.
//
// The client never acquires a lease. Each write to a Lease names the resource
// version that it read, so it cannot overwrite a renewal or a takeover.
//
// Thread safety: only the main thread uses it.
#ifndef TENURE_ADMIN_ADMIN_CLIENT_H_
#define TENURE_ADMIN_ADMIN_CLIENT_H_

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/config/flag_parser.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/settings.h"
#include "sidecar/kubernetes/cluster/access_choice.h"
#include "sidecar/kubernetes/kube/api_client.h"
#include "sidecar/kubernetes/kube/lease_client.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::admin {

// Returns --namespace, --kubeconfig and --context, as `tenure run` has them.
std::vector<config::FlagSpec> ClusterFlags();

// With it, Open reaches the embedded server instead of a cluster.
config::FlagSpec EmbeddedFlag();

class AdminClient {
 public:
  // `limit` is the timeout of each request. If the settings lead to no cluster,
  // it prints the cause and returns the exit code.
  static std::expected<AdminClient, int> Open(
      const config::ParsedFlags& flags, const config::Environment& environment,
      Duration limit);
  // The same for a subcommand that writes. Beside an embedded sidecar, the
  // settings must name the cluster.
  static std::expected<AdminClient, int> OpenToChange(
      const config::ParsedFlags& flags, const config::Environment& environment,
      Duration limit);

  // Reads the Lease that --lease or TENURE_LEASE names. It refuses a Lease that
  // belongs to a group.
  Result<kube::NamedLease> ReadLease();

  // Annotate sets the annotation to what `value` returns for the current Lease,
  // or removes it for nullopt. It retries on conflicts, which the holder's
  // renewals often cause.
  using Value = std::function<Result<std::optional<std::string>>(
      const LeaseRecord& record)>;
  Result<void> Annotate(const std::string& annotation, const Value& value);
  Result<void> RemoveAnnotation(const std::string& annotation);
  // Returns the kubectl command that does the same, for when that has failed.
  std::string RemovalCommand(const std::string& annotation) const;

  // These reach other Leases and other resources over the same connection.
  kube::LeaseClient& leases() { return *leases_; }
  kube::ApiClient& api() { return leases_->api(); }

  const std::string& name_space() const { return access_.name_space; }
  // It is empty unless exactly one lease was named.
  const std::string& lease() const { return lease_; }

 private:
  AdminClient(cluster::OpenedAccess access, const config::Settings& settings,
              Duration limit);

  cluster::OpenedAccess access_;
  std::unique_ptr<kube::LeaseClient> leases_;
  std::string lease_;
};

// Returns the exit code for a failed request.
int CodeForError(const Error& error);

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_ADMIN_CLIENT_H_
