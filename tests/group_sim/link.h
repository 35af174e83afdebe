// Link: one pod's network path to the API server, with its faults and its
// watch.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_GROUP_SIM_LINK_H_
#define TENURE_TESTS_GROUP_SIM_LINK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "tests/group_sim/checker.h"
#include "tests/group_sim/output_digest.h"
#include "tests/group_sim/server.h"
#include "tests/group_sim/thread.h"
#include "tests/sim/chance.h"

namespace tenure::group_sim {

class Link;

// What all pods of a world share.
struct Cluster {
  Cluster(std::uint64_t seed, Versions versions, std::size_t page_size);

  // The datastore goes back to `backup`. Watches stay silent.
  void Restore(const Server::Backup& backup, bool bump);

  sim::EventQueue queue;
  sim::Chance chance;
  Server server;
  Checker checker{&queue, &server};
  OutputDigest digest;
  std::vector<Link*> links;
  std::int64_t mishap_permille = 0;  // of all requests
  TrueTime forbidden_until{0};
  TrueTime dependency_down_until{0};
  std::uint64_t last_id = 0;
};

// Each lasts until the time that it names.
struct LinkFaults {
  TrueTime no_requests{0};
  TrueTime no_responses{0};
  TrueTime connects_hang{0};  // a watch that starts meanwhile stays silent
  TrueTime no_renewals{0};    // the member's Lease has a connection of its own
  TrueTime only_renewals{0};  // no other response arrives
  TrueTime forbidden{0};
  TrueTime watch_stalled{0};
  TrueTime watch_lags{0};
  Duration lag{0};
  Duration delay{0};  // of every request and response, for good
};

class Link {
 public:
  using Sink = std::function<void(const group::Event&)>;

  Link(Cluster* cluster, Thread* watcher)
      : cluster_(cluster), watcher_(watcher) {
    cluster->links.push_back(this);
  }

  // The API server may run `apply` never, late or twice. `done` runs once, on
  // `thread`: with null if the result of `apply(true)` has arrived in time.
  void Exchange(Thread* thread, Duration limit, bool renewal,
                const std::function<void(bool answers)>& apply,
                const std::function<void(const StoreError*)>& done);

  void Watch(std::uint64_t version, Sink sink);
  // The watch stays silent until the member replaces it.
  void StopWatch() { sink_ = nullptr; }
  // Schedules the next event of the watch.
  void Poll();

  LinkFaults& faults() { return faults_; }

 private:
  Duration Latency();
  void Deliver();

  Cluster* const cluster_;
  Thread* const watcher_;
  LinkFaults faults_;
  Sink sink_;
  std::uint64_t watched_to_ = 0;
  std::size_t next_change_ = 0;
  bool scheduled_ = false;
};

}  // namespace tenure::group_sim

#endif  // TENURE_TESTS_GROUP_SIM_LINK_H_
