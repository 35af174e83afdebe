// MemberStore: the LeaseStore of a member's own Lease. It passes requests on,
// and notes what the group has to know of the answers.
//
// Thread safety: as a LeaseStore, but Read from any thread.
#ifndef TENURE_COORDINATOR_MEMBER_STORE_H_
#define TENURE_COORDINATOR_MEMBER_STORE_H_

#include <atomic>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/core/authority/authority_options.h"
#include "sidecar/core/group/api.h"
#include "sidecar/daemon/coordinator/snapshot_board.h"
#include "sidecar/kubernetes/ports/lease_store.h"

namespace tenure {

// The options for a member's Lease, from those for the sidecar's other leases.
AuthorityOptions MemberOptions(const AuthorityOptions& leases);

class MemberStore : public LeaseStore {
 public:
  // `board` has the member's Lease alone.
  MemberStore(LeaseStore* store, const SnapshotBoard* board)
      : store_(store), board_(board) {}

  void Start(const Request& request, Done done) override;
  void ReadFresh(Duration limit, FreshDone done) override {
    store_->ReadFresh(limit, std::move(done));
  }

  group::Membership Read() const;
  // Member::highest_version. From any thread.
  void SetHighestVersion(std::uint64_t version) { highest_ = version; }

 private:
  // `highest`: the highest version that was seen before the request.
  void OnWritten(const LeaseRecord& lease, std::uint64_t highest);
  void OnRead(const LeaseRecord& lease);

  LeaseStore* const store_;
  const SnapshotBoard* const board_;
  // Of the last acknowledged write, and of those sent since.
  std::vector<std::string> nonces_;
  std::atomic<std::uint64_t> version_ = 0;
  std::atomic<std::uint64_t> highest_ = 0;
  std::atomic<bool> too_dense_ = false;
  std::atomic<std::int64_t> rollbacks_ = 0;
};

}  // namespace tenure

#endif  // TENURE_COORDINATOR_MEMBER_STORE_H_
