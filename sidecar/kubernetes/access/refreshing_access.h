// RefreshingAccess: the AccessSource that follows files, names and expiring
// credentials. One thread of its own does everything that can block.
//
// Thread safety: any thread.
// Invariants: a snapshot that was good stays until a better one is read; the
// destructor does not wait for a dead name server or a credential plugin.
#ifndef TENURE_ACCESS_REFRESHING_ACCESS_H_
#define TENURE_ACCESS_REFRESHING_ACCESS_H_

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::access {

// Credentials are renewed this long before they end.
inline constexpr std::chrono::seconds kCredentialMargin{30};

struct LoadedAccess {
  ApiAccess access;  // without addresses and tls_serial
  // A change to any of these files triggers another Load.
  std::vector<std::string> files;
  // When the credentials end.
  std::optional<WallTime> expires;
};

// Reads whatever there is to read. Called by one thread at a time; may block.
class AccessLoader {
 public:
  virtual ~AccessLoader() = default;
  // `renew`: the credentials were refused; do not answer from a cache.
  virtual Result<LoadedAccess> Load(bool renew) = 0;
  // The credentials were refused, perhaps during a Load. Any thread; never
  // blocks.
  virtual void OnRejected() {}
};

struct RefreshPace {
  // How often the files' status is looked at.
  std::chrono::milliseconds poll{10'000};
  // Between two answers to Refresh.
  std::chrono::milliseconds spacing{1'000};
  // Names are resolved again each time this many polls have passed.
  int polls_per_resolution = 30;
};

using HostResolver =
    std::function<Result<std::vector<std::string>>(const std::string&)>;

// At most eight literals, IPv6 without brackets, in the resolver's order. A
// literal is its own answer. Blocks, for many seconds if the name server is
// dead: the refresher thread only (S13). Errors: kUnavailable.
Result<std::vector<std::string>> ResolveHost(const std::string& host);

// Loads once before returning. A name that does not resolve then is not an
// error: the snapshot has no addresses until it does.
Result<std::unique_ptr<AccessSource>> NewRefreshingAccess(
    std::unique_ptr<AccessLoader> loader, HostResolver resolver = ResolveHost,
    const RefreshPace& pace = {});

}  // namespace tenure::access

#endif  // TENURE_ACCESS_REFRESHING_ACCESS_H_
