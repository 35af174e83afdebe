// OwnWrites: the writes of this process that the Lease may show, now or later.
//
// Each write has a random nonce. Other programs keep it when they edit the
// Lease. A record with our identity and a nonce that we do not know was written
// by a copy of it, as after the cloning of a virtual machine (S5).
//
// Thread safety: one thread at a time.
// Invariants: forgetting a write is safe. It can only cost this process a term.
#ifndef TENURE_AUTHORITY_KERNEL_OWN_WRITES_H_
#define TENURE_AUTHORITY_KERNEL_OWN_WRITES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/core/authority/output.h"
#include "sidecar/support/base/instant.h"

namespace tenure {

// This is more than we can send while the API server may still apply the first.
inline constexpr std::size_t kMaxUnsettled = 64;
// The nonces beyond the unsettled ones are for watch events that arrive late.
inline constexpr std::size_t kMaxOwnNonces = kMaxUnsettled + 32;

struct SentRequest {
  std::uint64_t id = 0;
  RequestKind kind = RequestKind::kRead;
  Moment sent;        // just before sending
  std::string nonce;  // empty for a read, a note or a dry run
  std::string uid;
  std::string based_on;  // the only resource version that accepts this write
  std::int64_t generation = 0;
  bool after_doubt = false;  // sent after a hidden pause was noticed
};

class OwnWrites {
 public:
  // Adds a nonce. A full list drops its oldest one, but never `on_lease` or
  // that of an unsettled write.
  void Remember(const std::string& nonce, const std::string& on_lease);
  void Forget(const std::string& nonce) { std::erase(nonces_, nonce); }
  bool Has(std::string_view nonce) const;

  // The writes whose outcome is unknown, the oldest first.
  const std::vector<SentRequest>& unsettled() const { return unsettled_; }
  void AddUnsettled(const SentRequest& write);
  // Drops those that the Lease at `resource_version` can no longer accept.
  void DropSuperseded(const std::string& resource_version);
  void DropUnsettledOf(std::int64_t generation);
  void DropAllUnsettled() { unsettled_.clear(); }

 private:
  std::vector<std::string> nonces_;  // the oldest first
  std::vector<SentRequest> unsettled_;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_KERNEL_OWN_WRITES_H_
