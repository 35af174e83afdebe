#include "tests/sim/rollout/history.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "tests/sim/rollout/cluster.h"

namespace tenure::sim::rollout {
namespace {

// A never-ready leader's timeout, the retries, and five slow pods.
constexpr Duration kPatience = 60min;

Manifest DrawManifest(std::uint64_t seed) {
  Chance chance(~seed);
  const auto maybe_long = [&](Duration usual) -> Duration {
    return chance.Permille(500) ? usual : 5min;
  };
  return {.kind = chance.Permille(400)
                      ? Kind::kDeployment
                      : static_cast<Kind>(chance.Between(1, 3)),
          .replicas =
              static_cast<int>(chance.Permille(400) ? 2 : chance.Between(1, 5)),
          .startup_allows = chance.Permille(400) ? maybe_long(40s) : 0s,
          .readiness = chance.Permille(650),
          .liveness_delay = chance.Permille(500) ? std::optional(maybe_long(0s))
                                                 : std::nullopt,
          .hook = static_cast<Hook>(chance.Between(0, 2)),
          .label_pod = chance.Permille(400),
          .ride_out = chance.Permille(250),
          .stated_min_ready = chance.Permille(250) ? 45s : 0s,
          .stated_timeout = chance.Permille(100) ? 30s : 0s,
          .waits_for_dependency = chance.Permille(500),
          .keeps_dependency = chance.Permille(500)};
}

class History {
 public:
  explicit History(std::uint64_t seed) : cluster_(seed, DrawManifest(seed)) {}

  Outcome Run() {
    cluster_.Deploy(DrawRelease(chance_.Permille(850)));
    if (chance_.Permille(850)) cluster_.Finishes(3min);
    for (auto events = chance_.Between(1, 6); events > 0; --events) {
      cluster_.Run(chance_.LongTail(16s, 4min) - 8s);
      if (chance_.Permille(500)) {
        Redeploy(/*good=*/chance_.Permille(350));
        if (chance_.Permille(300)) cluster_.Finishes(6min);
      } else {
        Fail();
      }
    }
    if (!CanSucceed(cluster_.controller.target())) {
      cluster_.Run(chance_.LongTail(1min, 8min) - 30s);
      Redeploy(/*good=*/true);
    }
    cluster_.Run(faults_end_ - cluster_.stage.now());
    const bool finished = Finishes();
    const bool twin_finished = cluster_.twin.finished();
    if (!finished && twin_finished) JudgeStall();
    if (twin_finished && !excuse_.empty()) findings_.excuses.insert(excuse_);
    cluster_.Run(1min);
    return {findings_, twin_finished, std::move(cluster_.stage.timeline)};
  }

 private:
  void JudgeStall() {
    const int target = cluster_.controller.target();
    excuse_ = cluster_.properties.Excuse(target);
    const Release& release = cluster_.stage.release(target);
    // Kubernetes wants all pods available at once, and each exit restarts one.
    if (release.code == Code::kLoops && release.starts > 4 &&
        (manifest_.replicas > 1 || manifest_.MinReady() + 5s > release.lives)) {
      excuse_ = "a loop's pods were never all available";
    }
    Pod* standby = excuse_.empty() ? WantedUnreadyStandby() : nullptr;
    if (standby != nullptr) {
      findings_.known_failures.insert(
          "one replica without --label-pod stalls on a proven standby");
    } else if (excuse_.empty()) {
      return cluster_.properties.Violate("stalled", "only the twin finished");
    }
    // The same fault would end the next attempt too.
    if (release.code != Code::kGood ||
        release.listens_after + release.warms_up + 5s > manifest_.Timeout()) {
      return;
    }
    if (standby != nullptr) {
      standby->Delete();
    } else {
      cluster_.FollowAdvice();
    }
    if (!Finishes())
      cluster_.properties.Violate("stalled", "the advice has not helped");
  }

  // The pods cannot tell this from a paused rollout, so the leader stays.
  Pod* WantedUnreadyStandby() const {
    const int target = cluster_.controller.target();
    const Pod* leader = cluster_.Leader();
    if (!manifest_.Routes() || leader == nullptr ||
        leader->revision() == target || !leader->ReportsRevisionAs("proven")) {
      return nullptr;
    }
    for (Pod* pod : cluster_.controller.pods()) {
      if (pod->revision() == target && pod->ReportsRevisionAs("proven"))
        return pod;
    }
    return nullptr;
  }

  bool CanSucceed(int revision) {
    return !cluster_.stage.release(revision).bad() &&
           revision >= cluster_.stage.oldest_unbroken;
  }

  // Without Tenure too, an ordered StatefulSet waits for ever for an unready
  // pod of the revision that is being replaced.
  bool Finishes() {
    for (TrueTime end = cluster_.stage.now() + kPatience;
         cluster_.stage.now() < end;) {
      if (cluster_.Finishes(15min)) return true;
      for (Pod* pod : cluster_.controller.pods()) {
        if (manifest_.kind != Kind::kOrdered || pod->Available() ||
            pod->revision() == cluster_.controller.target()) {
          continue;
        }
        cluster_.stage.Log("OPERATOR", "deletes the replaced " + pod->name());
        pod->Delete();
        excuse_ = "an ordered StatefulSet waited for a broken old pod";
        end = cluster_.stage.now() + kPatience;
      }
    }
    return false;
  }

  // Only what this manifest lets Kubernetes tell from a good release is bad.
  Release DrawRelease(bool good) {
    Release release;
    release.listens_after = chance_.Between(250ms, 2s);
    release.breaks_old_code = chance_.Permille(100);
    release.code = static_cast<Code>(good ? chance_.Between(0, 4)
                                          : chance_.Between(5, 10));
    if (release.code == Code::kCrashesLate && manifest_.MinReady() < 45s)
      release.code = Code::kCrashesInProof;
    if ((release.code == Code::kNeverReady && !manifest_.readiness) ||
        (release.code == Code::kNeverListens && !manifest_.checked())) {
      release.code = Code::kCrashes;
    }
    if (release.code == Code::kGood && chance_.Permille(400))
      release.listens_after = chance_.LongTail(10s, 7min);
    if (release.code == Code::kGood && chance_.Permille(400))
      release.warms_up = chance_.LongTail(10s, 7min);
    if (release.code == Code::kLoops) release.lives = chance_.Between(3s, 2min);
    if (release.code == Code::kBusy)
      release.lives = chance_.LongTail(20s, 15min);
    if (release.code == Code::kNeedsSecret)
      release.secret_at = cluster_.stage.now() + chance_.Between(5s, 5min);
    if (release.code == Code::kCrashesInProof)
      release.lives = chance_.Between(3s, 14s);
    if (release.code == Code::kCrashesLate)
      release.lives = chance_.Between(22s, 40s);
    return release;
  }

  void Redeploy(bool good) {
    std::vector<int> earlier;
    const int count = static_cast<int>(cluster_.stage.releases.size());
    for (int revision = 0; revision < count; ++revision) {
      if (revision != cluster_.controller.target() &&
          cluster_.stage.release(revision).bad() != good) {
        earlier.push_back(revision);
      }
    }
    if (!earlier.empty() && chance_.Permille(good ? 500 : 200)) {
      cluster_.RollBack(Pick(earlier));
    } else {
      cluster_.Deploy(DrawRelease(good));
    }
  }

  void Fail() {
    const Duration length = chance_.LongTail(20s, 6min);
    faults_end_ = std::max(faults_end_, cluster_.stage.now() + length + 1min);
    const std::int64_t kind = chance_.Between(0, 7);
    if (kind == 7) {
      cluster_.TakeApiServerDown(
          length, chance_.Permille(500) ? &Link::refused : &Link::partitioned);
      return cluster_.Run(length);
    }
    if (kind <= 1 || cluster_.controller.pods().empty())
      return cluster_.TakeDependencyDown(length);
    Pod* pod = cluster_.Leader();
    if (kind == 2 && pod != nullptr && manifest_.readiness)
      return pod->Hang(length);
    if (pod == nullptr || chance_.Permille(400))
      pod = Pick(cluster_.controller.pods());
    if (pod->unreachable()) return;
    if (kind == 3) return pod->Lose(length + 1min);
    if (kind == 4) return pod->BlockContainer(length);
    if (kind == 5) return pod->Reboot(length - 9s);
    cluster_.stage.Log("FAULT", "a drain evicts " + pod->name());
    pod->Delete();
  }

  template <typename Item>
  Item Pick(const std::vector<Item>& items) {
    return items[chance_.Next() % items.size()];
  }

  Cluster cluster_;
  const Manifest& manifest_ = cluster_.stage.manifest;
  Chance chance_{cluster_.stage.scene.chance.Next()};
  TrueTime faults_end_{0};
  Findings& findings_ = cluster_.properties.findings();
  std::string excuse_;  // why only the twin finishes unaided
};

}  // namespace

Outcome RunHistory(std::uint64_t seed) { return History(seed).Run(); }

}  // namespace tenure::sim::rollout
