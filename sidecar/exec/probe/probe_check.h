// A container's original probes, as `tenure probe` gets them on its command
// line, and the verdict that it derives from them.
//
// Thread safety: pure functions.
#ifndef TENURE_PROBE_PROBE_CHECK_H_
#define TENURE_PROBE_PROBE_CHECK_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::probe {

// The defaults are those of Kubernetes.
struct ProbeCheck {
  enum class Kind { kExec, kHttp, kHttps, kTcp, kGrpc };
  Kind kind = Kind::kExec;
  std::vector<std::string> command;
  std::string target;  // the HTTP path, or the gRPC service
  std::string host;    // "": the pod's address
  std::uint16_t port = 0;
  std::vector<std::pair<std::string, std::string>> headers;
  std::chrono::seconds delay{0};
  std::chrono::seconds period{10};
  std::chrono::seconds timeout{1};
  std::int32_t failures = 3;

  // Of a startup probe. In seconds, because the longest does not fit a
  // Duration.
  std::chrono::seconds Allowance() const { return delay + period * failures; }
};

// Each word is KEY=VALUE. Errors: kInvalidArgument.
Result<ProbeCheck> ParseProbeCheck(const std::vector<std::string>& words);

// The value of kPreStopVariable: a check's action, or a time to sleep.
// Errors: kInvalidArgument.
using PreStop = std::variant<ProbeCheck, std::chrono::seconds>;
Result<PreStop> ParsePreStop(const std::string& text);
// Whether it is that time, or runs only `sleep`, perhaps through a shell.
bool OnlySleeps(const PreStop& hook);

// The longest period that injection gives a readiness probe under a trial.
inline constexpr std::chrono::seconds kTrialProbePeriod{2};

struct WrappedProbe {
  bool readiness = false;  // otherwise liveness
  std::optional<ProbeCheck> startup;
  std::optional<ProbeCheck> own;
  // A readiness probe under trials. The kubelet runs it often, so that
  // a new leader serves soon. It ignores initial delays, and keeps to the
  // check's own period only while the command is ready.
  bool trial = false;
  bool routes = false;  // see kUnreadyStandbyVariable
};

// The readiness probe that the value of kTrialChecksVariable describes.
// Errors: kInvalidArgument.
Result<WrappedProbe> ParseTrialChecks(std::string_view text);

// The results of earlier probes since the command started.
struct ProbeHistory {
  std::optional<std::int32_t> started_up;  // the second in which it did
  // Consecutive failures of the readiness check; none until it first passes.
  std::optional<std::int32_t> failures;
  // With `trial`: the second of the last readiness check.
  std::optional<std::int32_t> checked_at;
  // How many more liveness probes may fail in a row.
  std::optional<std::int32_t> liveness_left;
  // Whether the checks have passed in the last readiness probe, and in any.
  std::optional<bool> ready;
  bool was_ready = false;
};

// Whether the probe passes for a command that has run for `running`.
//
// The kubelet counts liveness failures. Readiness failures are counted here, so
// that a pod which was ready as a standby turns unready at the first probe.
bool ProbePasses(const WrappedProbe& probe, Duration running,
                 const std::function<bool(const ProbeCheck&)>& run,
                 ProbeHistory* history);

}  // namespace tenure::probe

#endif  // TENURE_PROBE_PROBE_CHECK_H_
