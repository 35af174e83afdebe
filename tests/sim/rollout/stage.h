// The workload of a simulated rollout, and what all of its pods share.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_SIM_ROLLOUT_STAGE_H_
#define TENURE_TESTS_SIM_ROLLOUT_STAGE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sidecar/authority/authority_options.h"
#include "tests/sim/api_service.h"
#include "tests/sim/scene.h"

namespace tenure::sim::rollout {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

inline constexpr TrueTime kNever = TrueTime::max();
inline constexpr int kMaxSidecars = 256;
inline constexpr Duration kDrainTimeout = 20s;

// The probes that the container has before injection.
enum class Probes { kNone, kReadiness, kStartupAndReadiness };
inline constexpr Duration kStartupProbeAllows = 40s;

struct Manifest {
  bool stateful_set = false;
  int replicas = 2;
  Probes probes = Probes::kReadiness;
  bool label_pod = false;
  bool ride_out = false;  // --ride-out=1m
  Duration stated_min_ready{0};
  Duration stated_timeout{0};
  // The program waits for its dependency instead of exiting, and needs it after
  // its start, too.
  bool waits_for_dependency = false;
  bool keeps_dependency = false;

  bool checked() const { return probes != Probes::kNone; }
  LeaseTimes Times() const;
  Duration StartLimit() const;  // as exec reports it
  Duration Timeout() const;
  Duration MinReady() const;  // after `tenure inject`
  std::string Text() const;
};

enum class Code {
  kGood,
  kLoops,  // exits with 0 after `lives`
  kCrashesOnce,
  kCrashes,
  kCrashesInProof,  // after `lives`
  kCrashesLate,     // after its proof, within minReadySeconds
  kNeverReady,
  kNoImage,  // its container never starts
};

struct Release {
  Code code = Code::kGood;
  Duration ready_after = 1s;
  Duration lives = Duration::max();
  bool breaks_old_code = false;  // from its first start, as a migration does
  int starts = 0;
  int pods = 0;
  int sidecars = 0;

  bool bad() const { return code >= Code::kCrashes; }
  std::string Text() const;
};

// "12.3 s"
std::string Seconds(Duration time);
// "a", "b", ...
std::string RevisionName(int revision);

struct Stage {
  Stage(std::uint64_t seed, const Manifest& workload)
      : scene(seed), manifest(workload) {}

  TrueTime now() const { return scene.now(); }
  Release& release(int revision) {
    return releases[static_cast<std::size_t>(revision)];
  }
  void Log(const std::string& who, const std::string& what);

  Scene scene;
  ApiService api{&scene, kMaxSidecars, 1};
  const Manifest manifest;
  std::vector<Release> releases;  // by revision
  int oldest_unbroken = 0;        // older revisions crash at their start
  bool dependency_down = false;
  bool api_down = false;
  int sidecars = 0;
  std::string timeline;
};

}  // namespace tenure::sim::rollout

#endif  // TENURE_TESTS_SIM_ROLLOUT_STAGE_H_
