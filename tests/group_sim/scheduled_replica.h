// ScheduledReplica: a client's loop for a scheduled job. FiringLedger judges
// the work of all replicas by true time, without the product's rules.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_GROUP_SIM_SCHEDULED_REPLICA_H_
#define TENURE_TESTS_GROUP_SIM_SCHEDULED_REPLICA_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sidecar/support/cron/job_spec.h"
#include "tests/group_sim/world.h"

namespace tenure::group_sim {

inline constexpr char kJobKey[] = "billing";

// `options` are named as parameters, such as "retries".
std::shared_ptr<const cron::JobSpec> SpecOf(
    std::map<std::string, std::string> options);

class FiringLedger {
 public:
  struct Attempt {
    WallTime scheduled;
    WallTime began;
    std::string member;
    int code = -1;          // of the work; -1: it has not ended
    bool recorded = false;  // the sidecar has said so
    std::int64_t restores = 0;
  };

  explicit FiringLedger(World* world) : world_(world) {}

  void OnDeclared(const cron::JobSpec& spec);
  // The result stays valid.
  Attempt* OnBegan(const group::FiringFacts& facts, const std::string& mark,
                   const std::string& member);
  // A restore can repeat a firing.
  void OnRestore() { ++restores_; }

  // Each firing between these times had one attempt, which succeeded.
  void CheckAllDone(const cron::JobSpec& spec, WallTime from, WallTime to);
  // Each firing between these times had an attempt, or a record has listed it.
  void CheckNoneSilent(const cron::JobSpec& spec, WallTime from, WallTime to);

  WallTime now() const { return world_->server.wall(); }
  const std::deque<Attempt>& attempts() const { return attempts_; }
  std::vector<const Attempt*> AttemptsAt(WallTime scheduled) const;

 private:
  World* const world_;
  std::deque<Attempt> attempts_;
  std::map<std::string, WallTime> declared_;  // first, by expression
  int most_repeats_ = 0;                      // that any version has allowed
  std::int64_t restores_ = 0;
};

class ScheduledReplica {
 public:
  struct Work {
    Duration length{0};
    int code = 0;
    bool ignores_loss = false;  // it goes on, and completes
  };
  struct Habits {
    std::shared_ptr<const cron::JobSpec> spec;
    std::function<Work()> next_work;
    bool bound = true;  // as a client library; else as `exec`
  };

  ScheduledReplica(World* world, FiringLedger* ledger, Sidecar* sidecar,
                   Habits habits);

  // SIGTERM to the application, and then to its sidecar.
  void Terminate();
  // SIGKILL to the application alone.
  void Kill();
  void Freeze(Duration length) { thread_.Pause(length); }

  Sidecar* sidecar() const { return sidecar_; }
  const cron::JobSpec& spec() const { return *habits_.spec; }
  bool working() const { return attempt_ != nullptr; }

 private:
  void Ask();
  void Begin(const group::Reply& reply);
  void Query();
  void End(int code, std::function<void()> then);

  World* const world_;
  FiringLedger* const ledger_;
  Sidecar* const sidecar_;
  const Habits habits_;
  Thread thread_{&world_->queue};
  std::string grant_;
  Work work_;
  FiringLedger::Attempt* attempt_ = nullptr;
  bool stopping_ = false;
};

}  // namespace tenure::group_sim

#endif  // TENURE_TESTS_GROUP_SIM_SCHEDULED_REPLICA_H_
