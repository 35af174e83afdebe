// The workload of a simulated rollout, and what all of its pods share.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_SIM_ROLLOUT_STAGE_H_
#define TENURE_TESTS_SIM_ROLLOUT_STAGE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/core/authority/authority_options.h"
#include "sidecar/exec/probe/probe_check.h"
#include "tests/sim/api_service.h"
#include "tests/sim/scene.h"

namespace tenure::sim::rollout {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

inline constexpr TrueTime kNever = TrueTime::max();
inline constexpr Duration kTick = 250ms;
inline constexpr int kMaxSidecars = 256;
inline constexpr Duration kDrainTimeout = 20s;

// StatefulSets are OrderedReady or Parallel.
enum class Kind { kDeployment, kOrdered, kParallel, kDaemonSet };
// The preStop hook. The last creates a file that fails the readiness probe.
enum class Hook { kNone, kSleeps, kDrains };
inline constexpr Duration kHookTakes = 2s;

struct Manifest {
  Kind kind = Kind::kDeployment;
  int replicas = 2;
  // The probes before injection. 0: there is no startup probe.
  Duration startup_allows{0};
  bool readiness = true;
  std::optional<Duration> liveness_delay = std::nullopt;
  Hook hook = Hook::kNone;
  bool label_pod = false;
  bool ride_out = false;  // --ride-out=1m
  Duration stated_min_ready{0};
  Duration stated_timeout{0};
  // The program waits for its dependency instead of exiting, and needs it after
  // its start, too.
  bool waits_for_dependency = false;
  bool keeps_dependency = false;

  bool checked() const { return readiness || startup_allows > 0s; }
  // The Service of one replica has no label to select.
  bool Routes() const { return replicas == 1 && !label_pod && readiness; }
  // Each check's command is its name.
  std::optional<probe::ProbeCheck> Startup() const;
  std::optional<probe::ProbeCheck> Readiness() const;
  std::optional<probe::ProbeCheck> Liveness() const;
  LeaseTimes Times() const;
  Duration Timeout() const {
    return stated_timeout > 0s ? stated_timeout : 10min;
  }
  Duration MinReady() const;  // after `tenure inject`
  std::string Text() const;
};

enum class Code {
  kGood,
  kLoops,  // exits with 0 after `lives`
  kBusy,   // unready for `lives`, after each 40 s
  kCrashesOnce,
  kNeedsSecret,  // crashes in a container that started before `secret_at`
  kCrashes,
  kCrashesInProof,  // after `lives`
  kCrashesLate,     // after its proof, within minReadySeconds
  kNeverReady,
  kNeverListens,
  kNoImage,  // its container never starts
};

struct Release {
  Code code = Code::kGood;
  Duration listens_after = 1s;  // then it passes startup and liveness probes
  Duration warms_up{0};         // before it is ready too
  Duration lives = Duration::max();
  TrueTime secret_at{0};
  bool breaks_old_code = false;  // from its first start, as a migration does
  int starts = 0;
  int pods = 0;
  int sidecars = 0;
  int deployments = 1;

  bool bad() const { return code >= Code::kCrashes; }
  std::string Text() const;
};

// What a program finds at its start. The plain twin has its own.
struct Surroundings {
  Release& release(int revision) {
    return releases[static_cast<std::size_t>(revision)];
  }
  // A rollback reverts what later releases have broken.
  void RevertMigrations();

  const Manifest manifest;
  std::vector<Release> releases{};  // NOLINT(readability-redundant-member-init)
  int oldest_unbroken = 0;          // older revisions crash at their start
  bool dependency_down = false;
  bool api_down = false;
};

// "12.3 s"
std::string Seconds(Duration time);
// "a", "b", ...
std::string RevisionName(int revision);

struct Stage : Surroundings {
  Stage(std::uint64_t seed, const Manifest& workload)
      : Surroundings{workload}, scene(seed) {}

  TrueTime now() const { return scene.now(); }
  void Log(const std::string& who, const std::string& what);

  Scene scene;
  ApiService api{&scene, kMaxSidecars, 1};
  int sidecars = 0;
  std::string timeline;
};

}  // namespace tenure::sim::rollout

#endif  // TENURE_TESTS_SIM_ROLLOUT_STAGE_H_
