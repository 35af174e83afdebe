// Server: the Leases of a group under one revision, without a network.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_GROUP_SIM_SERVER_H_
#define TENURE_TESTS_GROUP_SIM_SERVER_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <map>
#include <string>

#include "sidecar/core/group/api.h"
#include "tests/group_sim/thread.h"
#include "tests/sim/api_server_model.h"

namespace tenure::group_sim {

using Answer = std::expected<group::Found, StoreError>;

enum class Versions {
  kCounted,
  kNanoseconds,  // above 2^52, as a clock
  kCrossing,     // a clock that passes 2^52
  kDense,        // above 2^52, and counted
};

class Server {
 public:
  struct Change {
    TrueTime at{0};
    group::Event event;
  };

  struct Backup {
    std::uint64_t revision = 0;
    std::map<std::string, group::Object> objects;
    std::map<std::string, sim::ApiServerModel::Backup> leases;
    std::size_t changes = 0;
  };

  Server(const sim::EventQueue* queue, Versions versions, std::size_t page_size,
         std::function<void(const group::Event&)> on_change);

  Answer Apply(const group::Request& request);
  // Works on a member's Lease, and publishes what has changed.
  void WithLease(const std::string& name,
                 const std::function<void(sim::ApiServerModel*)>& act);
  // Watches from an older version get 410, and so do further pages of lists.
  void Compact();
  Backup Save() const;
  // The caller has to stop all watches. Unless `bump`, counted versions repeat.
  // Where versions keep rising, watches cannot resume, as after
  // --mark-compacted.
  void Restore(const Backup& backup, bool bump);
  // Other writes have taken the versions past those before any restore.
  void CatchUp() { revision_ = std::max(revision_, highest_); }
  // Like Kubernetes, it counts creates that fail, until something is deleted.
  void SetQuota(std::size_t leases) { quota_ = leases; }
  std::size_t quota_used() const { return objects_.size() + failed_creates_; }

  const std::map<std::string, group::Object>& objects() const {
    return objects_;
  }
  WallTime wall() const;  // its clock is right
  const std::deque<Change>& history() const { return history_; }
  std::uint64_t compacted() const { return compacted_; }

 private:
  struct Listing {
    std::uint64_t version = 0;
    std::deque<group::Object> rest;
  };

  Answer Create(group::Object record);
  Answer Modify(const group::Request& request);
  Answer List(const std::string& page);
  std::uint64_t NextRevision();
  void Publish(WatchEvent::Kind kind, group::Object object);

  const sim::EventQueue* const queue_;
  const Versions versions_;
  const std::size_t page_size_;
  const std::function<void(const group::Event&)> on_change_;
  const std::uint64_t first_revision_;
  std::uint64_t revision_;
  std::uint64_t highest_ = 0;
  std::size_t quota_ = SIZE_MAX;
  std::size_t failed_creates_ = 0;
  std::uint64_t last_uid_ = 0;
  std::uint64_t compacted_ = 0;
  std::uint64_t last_token_ = 0;
  std::map<std::string, group::Object> objects_;
  std::map<std::string, sim::ApiServerModel> leases_;
  std::map<std::string, Listing> listings_;  // by the token of the next page
  std::deque<Change> history_;
};

}  // namespace tenure::group_sim

#endif  // TENURE_TESTS_GROUP_SIM_SERVER_H_
