// LeaseRequestText: the HTTP requests for one Lease. What does not change from
// one renewal to the next is built once for each access snapshot.
//
// Thread safety: one thread.
#ifndef TENURE_KUBE_LEASE_REQUEST_H_
#define TENURE_KUBE_LEASE_REQUEST_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/support/base/instant.h"

namespace tenure::kube {

// The path of a namespace's Leases; "" means all namespaces.
std::string LeasesPath(const std::string& name_space);

class LeaseRequestText {
 public:
  // With a `group`, `List` and `Watch` select its Leases.
  LeaseRequestText(const std::string& name_space, const std::string& lease,
                   std::string user_agent, const std::string& group = "");

  // A request for the Lease `name`, or for the collection if that is empty.
  std::string Any(std::shared_ptr<const access::ApiAccess> access,
                  std::string_view method, std::string_view name,
                  Duration limit, std::string_view body);

  std::string Get(std::shared_ptr<const access::ApiAccess> access,
                  Duration limit);
  // `dry_run`: the server checks the write as any other, and stores nothing.
  std::string Put(std::shared_ptr<const access::ApiAccess> access,
                  Duration limit, std::string_view body, bool dry_run = false);
  // Lists up to `most` Leases; `after` is the previous page's continue token.
  std::string List(std::shared_ptr<const access::ApiAccess> access,
                   Duration limit, int most, std::string_view after);
  // The watch on this Lease alone, from `resource_version` on; "" for a state
  // not long ago. The server ends it after `seconds`.
  std::string Watch(std::shared_ptr<const access::ApiAccess> access,
                    std::string_view resource_version, std::uint64_t seconds);

 private:
  void UseAccess(std::shared_ptr<const access::ApiAccess> access);
  std::string Head(std::string_view method, Duration limit,
                   std::string_view parameters, std::size_t body_size) const;

  const std::string leases_;  // the path of the namespace's
  const std::string lease_;
  const std::string user_agent_;
  const std::string selector_;  // of a group; else empty
  std::shared_ptr<const access::ApiAccess>
      access_;           // what the two below are made for
  std::string target_;   // up to the value of ?timeout=
  std::string headers_;  // from " HTTP/1.1" on
};

// ?timeout= for an exchange given up after `limit`: a little shorter, so that
// the server's own answer comes first: an eighth, at most a quarter of a
// second. A Go duration, "1312ms".
std::string ServerTimeout(Duration limit);

}  // namespace tenure::kube

#endif  // TENURE_KUBE_LEASE_REQUEST_H_
