// The applications of a pod: callers of locks, and the worker for shards. They
// use the sidecar as the client libraries do.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_GROUP_SIM_APPLICATIONS_H_
#define TENURE_TESTS_GROUP_SIM_APPLICATIONS_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "tests/group_sim/sidecar.h"

namespace tenure::group_sim {

class Application {
 public:
  Application(Cluster* cluster, Sidecar* sidecar)
      : cluster_(cluster), sidecar_(sidecar), thread_(&cluster->queue) {}
  virtual ~Application() = default;

  // The sidecar sees the connection close if it is `bound`, or still waits.
  void Kill(bool bound);
  // It finishes what it has, and asks for nothing more.
  virtual void Quit() { quitting_ = true; }

  Thread& thread() { return thread_; }

 protected:
  group::Call NewGrant(group::Call::Verb verb, const char* prefix = "grant-");
  void Ask(group::Call::Verb verb, const std::string& grant, Duration wait,
           Sidecar::Replied replied);
  void StopAndUnlock(const std::string& grant, std::function<void()> then,
                     bool failed = false);
  bool DependencyIsDown() const {
    return cluster_->queue.now() < cluster_->dependency_down_until;
  }
  void CountIfFar(const char* subject);

  // NOLINTBEGIN(*-non-private-member-variables-in-classes)
  Cluster* const cluster_;
  Sidecar* const sidecar_;
  Thread thread_;
  std::string grant_;
  bool waiting_ = false;  // for `grant_`
  bool bound_ = false;    // to `grant_`, whatever Kill is told
  bool quitting_ = false;
  // NOLINTEND(*-non-private-member-variables-in-classes)
};

// One turn of a caller.
struct Job {
  std::string key;
  Duration pause{0};  // before it asks
  Duration wait = Duration::max();
  // NOLINTBEGIN(readability-redundant-member-init)
  group::HoldLimits hold{};
  std::string run{};  // its id, if it is to be done once
  // NOLINTEND(readability-redundant-member-init)
  Duration work{0};
  bool fails = false;         // so its unlock ends the hold
  bool keeps_key = false;     // it is bound, and reports even after a loss
  bool ignores_loss = false;  // it works to its end
};

class Locker : public Application {
 public:
  // All but `next` may be null.
  struct Habits {
    std::function<Job()> next;
    std::function<void()> on_asked = nullptr;
    std::function<void()> on_granted = nullptr;
    std::function<void()> on_refused = nullptr;
  };

  Locker(Cluster* cluster, Sidecar* sidecar, Habits habits);

  // Work that is under way goes on until `end`, even if it loses its lock.
  void ProlongWork(TrueTime end) {
    if (working_) prolonged_until_ = end;
  }

  std::int64_t granted() const { return granted_; }
  bool working() const { return working_ && !thread_.dead(); }
  bool in_run() const { return working_ && grant_.starts_with("once"); }

 private:
  void Begin();
  void Lock(const Job& job);
  void Work(TrueTime until);

  const Habits habits_;
  std::int64_t granted_ = 0;
  bool fails_ = false;
  bool ignores_loss_ = false;
  bool working_ = false;
  bool lost_ = false;
  TrueTime prolonged_until_{0};
};

class Worker : public Application {
 public:
  // A shard's work takes up to `stop_time` to stop.
  Worker(Cluster* cluster, Sidecar* sidecar, std::int32_t shards,
         Duration stop_time);

  void Quit() override;
  // From now on, the work of these shards fails at once.
  void Break(std::function<bool(std::int32_t)> fails) {
    fails_ = std::move(fails);
  }
  // Makes the running shards notice a fault, within `spread`.
  void NoticeFaults(Duration spread = std::chrono::seconds(1));
  // The shards whose work runs and does not fail.
  std::set<std::int32_t> Working() const;

 private:
  bool Fails(std::int32_t shard) const {
    return DependencyIsDown() || fails_(shard);
  }
  void Join();
  void Follow();
  void Update(const group::Reply& reply);
  void Attempt(const std::string& grant, Duration back_off);

  const std::int32_t shards_;
  const Duration stop_time_;
  std::function<bool(std::int32_t)> fails_ = [](std::int32_t) { return false; };
  std::map<std::string, std::int32_t> running_;  // shards, by their grants
  std::set<std::string> stopping_;
  std::set<std::string> restarting_;  // after a failure
};

}  // namespace tenure::group_sim

#endif  // TENURE_TESTS_GROUP_SIM_APPLICATIONS_H_
