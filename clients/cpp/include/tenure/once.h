// Runs work once across pods, processes and threads.
//
//   const tenure::RunResult result = tenure::Once("billing:2026-11-29", Bill);
//   if (!result.Done()) std::cerr << result.why << "\n";
//
// Thread safety: everything here may be shared by threads.
#ifndef TENURE_ONCE_H_
#define TENURE_ONCE_H_

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "tenure/tenure.h"

namespace tenure {

enum class RunOutcome : std::uint8_t {
  kRan,      // the work ran and was recorded
  kSkipped,  // the run was done before
  kFailed,   // the work returned false
  // The wait timed out or was stopped, the term ended before the work returned,
  // the run could not be recorded, or another caller completed it too.
  kNotHeld,
  // A bad argument, or a missing group or control socket.
  kError,
};

struct [[nodiscard]] RunResult {
  RunOutcome outcome;
  std::string why;  // "" if Done()

  // Whether the run is recorded as done, by this call or an earlier one.
  bool Done() const {
    return outcome == RunOutcome::kRan || outcome == RunOutcome::kSkipped;
  }
};

struct OnceOptions {
  // Excludes other runs with this lock of the group, and needs no lease. Runs
  // of different keys proceed in any pods at once. Each key has its own record
  // of run ids. The run keeps its key through an outage until the work returns;
  // see Term::Complete.
  std::optional<std::string> key;
  std::chrono::milliseconds timeout = Reader::kNoLimit;  // 0 is a try
  // Ends the wait, or the term of the run; see Term::Complete. A signal handler
  // may set it.
  const std::atomic<bool>* stop = nullptr;
  // Lets another caller take the run if this process is frozen for a lease
  // duration.
  bool lapse = false;
};

// Uses a sidecar's control socket.
class Control {
 public:
  // `lease`: needed only where the sidecar has several. `socket`: a path; else
  // TENURE_CONTROL_SOCKET, else the path that `tenure exec` uses.
  explicit Control(std::string lease = "", std::string socket = "");

  // Calls `work` unless the run is recorded as done, by any pod or by `tenure
  // exec --once`. Waits up to `timeout` for the lease, and for another caller
  // that is running the same id. `work` returns whether it succeeded, and must
  // not leave or move the term. An exception from it is recorded as a failure
  // and passed on.
  RunResult Once(const std::string& run_id,
                 const std::function<bool(Term&)>& work,
                 std::chrono::milliseconds timeout = Reader::kNoLimit) const;
  RunResult OnceWith(const std::string& run_id,
                     const std::function<bool(Term&)>& work,
                     const OnceOptions& options) const;

 private:
  std::string lease_;
  std::string socket_;
};

// Control().Once(run_id, work, timeout), and so on.
RunResult Once(const std::string& run_id,
               const std::function<bool(Term&)>& work,
               std::chrono::milliseconds timeout = Reader::kNoLimit);
RunResult OnceWith(const std::string& run_id,
                   const std::function<bool(Term&)>& work,
                   const OnceOptions& options);

}  // namespace tenure

#endif  // TENURE_ONCE_H_
