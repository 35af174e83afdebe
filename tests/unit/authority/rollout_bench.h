// RolloutBench: pods of several revisions on one Lease. Each has a real core,
// and a model of `tenure exec` with its command. Requests take no time.
#ifndef TENURE_TESTS_UNIT_AUTHORITY_ROLLOUT_BENCH_H_
#define TENURE_TESTS_UNIT_AUTHORITY_ROLLOUT_BENCH_H_

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "tests/unit/authority/authority_bench.h"

namespace tenure {

struct Program {
  Duration ready_after{0};
  Duration exits_after = Duration::max();
  Duration stops_in{0};
  int exit_code = 1;
  Duration start_limit{0};
};

class RolloutBench {
 public:
  static constexpr Duration kTick = std::chrono::milliseconds(250);
  static constexpr Duration kTimeout = std::chrono::seconds(30);
  static constexpr Duration kRestart = std::chrono::seconds(2);

  struct Pod {
    explicit Pod(const AuthorityOptions& options) : core(options) {}

    LeaseAuthority core;
    Program program;
    Duration exec_from{0};  // its container is down until then
    std::optional<Duration> started;
    std::optional<Duration> told_to_stop;
    std::int64_t generation = 0;
    bool deleted = false;
    bool cut_off = false;
  };

  RolloutBench() { server.CreateByHand(AuthorityBench::Free()); }

  // The revision is the name's first letter. A capital one has no trials.
  // What precedes a dash names the workload instead.
  Pod& Add(const std::string& name, Program program = {},
           bool has_service = false, Duration timeout = kTimeout) {
    AuthorityOptions options = Yielding();
    options.identity = name + "_uid_1";
    options.jitter_seed = ++entropy_ * 97;
    options.check_writes = true;
    if (name[0] >= 'a')
      options.trial = {name.substr(name.find('-') + 1, 1), timeout,
                       has_service};
    Pod& pod = pods.try_emplace(name, options).first->second;
    pod.program = program;
    return pod;
  }

  void Pass(Duration time) {
    for (const Duration end = Now() + time; Now() < end;) {
      PassTime(&now_, kTick);
      int running = 0;
      for (auto& [name, pod] : pods) {
        RunExec(name, &pod);
        running += pod.started && !pod.cut_off ? 1 : 0;
      }
      EXPECT_LE(running, 1);
      if (running == 0) leaderless += kTick;
      std::erase_if(pods, [](const auto& one) {
        return one.second.core.Snapshot().finished;
      });
    }
  }

  void PassUntil(const std::function<bool()>& done) {
    const Duration end = Now() + std::chrono::minutes(10);
    while (!done() && Now() < end) Pass(kTick);
    EXPECT_TRUE(done());
  }

  void Step(Pod* pod, const Input& input) {
    Output output = pod->core.Step(now_, Entropy{7, ++entropy_}, input);
    while (output.request) {
      const Request request = *output.request;
      sim::Answer answer = std::unexpected(
          StoreError{ErrorCode::kNotSent, "cut off", Duration{0}});
      if (!pod->cut_off) {
        answer = request.kind == RequestKind::kRead ? server.Get()
                                                    : server.Put(request.write);
      }
      notes += request.kind == RequestKind::kWant ? 1 : 0;
      output = pod->core.Step(now_, Entropy{7, ++entropy_},
                              RequestDone{request.id, answer});
    }
    if (!server.lease() || server.lease()->resource_version == watched_) return;
    watched_ = server.lease()->resource_version;
    for (auto& [name, other] : pods) {
      if (other.cut_off || !other.core.WantsWatch()) continue;
      Step(&other, WatchEvent{WatchEvent::Kind::kChanged, *server.lease(), ""});
    }
  }

  // The pod whose command runs; "" if there is none.
  std::string Leader() const {
    for (const auto& [name, pod] : pods) {
      if (pod.started && !pod.cut_off) return name;
    }
    return "";
  }
  RevisionSnapshot Of(const std::string& name) const {
    return pods.at(name).core.Snapshot().revision;
  }
  Duration Now() const { return now_.instant.boot; }

  sim::ApiServerModel server{99};
  std::map<std::string, Pod> pods;
  std::string starts;  // the revision of each command that has started
  Duration leaderless{0};
  int notes = 0;

 private:
  void RunExec(const std::string& name, Pod* pod) {
    const WorkRun run{"", "exec"};
    if (pod->deleted && !pod->started) return Step(pod, Drain{});
    if (Now() < pod->exec_from) return Step(pod, Tick{});
    const Duration age = Now() - pod->started.value_or(Now());
    Step(pod, KeepRun{run, pod->started && age >= pod->program.ready_after,
                      pod->program.start_limit});
    const AuthoritySnapshot snapshot = pod->core.Snapshot();
    const CertaintyAnswer answer = CertaintyAt(snapshot, now_);
    const bool held = answer.certainty == Certainty::kHeld;
    if (!pod->started) {
      if (!held) return;
      Step(pod, StartWork{answer.generation, run});
      if (pod->core.Snapshot().work_running == 0) return;
      pod->generation = answer.generation;
      pod->started = Now();
      starts += name[name.find('-') + 1];
      return;
    }
    if (!pod->told_to_stop && (pod->deleted || !snapshot.revision.stop.empty()))
      pod->told_to_stop = Now();
    const bool stopped = pod->told_to_stop &&
                         Now() - *pod->told_to_stop >= pod->program.stops_in;
    if (held && !stopped && age < pod->program.exits_after) return;
    pod->started = pod->told_to_stop = std::nullopt;
    if (!stopped) pod->exec_from = Now() + kRestart;
    const int code = stopped ? 143 : pod->program.exit_code;
    Step(pod, FinishWork{pod->generation, run, !stopped && code != 0, code});
    Step(pod, ExecLeft{run.by});
  }

  Moment now_{Instant{std::chrono::hours(5), std::chrono::hours(4)},
              WallTime{std::chrono::hours(24 * 365 * 56)}};
  std::string watched_;
  std::uint64_t entropy_ = 0;
};

inline constexpr Program kCrashes{.ready_after = Duration::max(),
                                  .exits_after = Duration{0}};
inline constexpr Program kNeverReady{.ready_after = Duration::max()};

class Rollouts : public testing::Test, public RolloutBench {
 protected:
  void Install(int replicas = 2) {
    for (int i = 1; i <= replicas; ++i) Add("a" + std::to_string(i));
    Pass(std::chrono::seconds(20));
    ASSERT_EQ(starts, "a");
    leaderless = Duration{0};
  }
  void SetProgram(char revision, const Program& program) {
    for (auto& [name, pod] : pods) {
      if (name[0] == revision) pod.program = program;
    }
  }
  std::string Warnings(const std::string& name) const {
    std::string text;
    for (const Warning& one : pods.at(name).core.Snapshot().warnings)
      text += one.message;
    return text;
  }
};

}  // namespace tenure

#endif  // TENURE_TESTS_UNIT_AUTHORITY_ROLLOUT_BENCH_H_
