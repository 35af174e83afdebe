#include "tenure/once.h"

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "control_socket.h"
#include "demand.h"
#include "grant.h"
#include "tenure/tenure.h"

namespace tenure {
namespace {

// "" if the call is right.
std::string CallError(const Demand& demand, bool has_work) {
  if (!has_work) return kEmptyWork;
  if (demand.run.empty()) return "the run id must not be empty";
  if (demand.kind == GrantKind::kTerm) return "";
  if (!demand.lease.empty()) {
    return "a run by key needs no lease: leave out the lease or the key";
  }
  return KeyError(demand.key);
}

}  // namespace

Control::Control(std::string lease, std::string socket)
    : lease_(std::move(lease)), socket_(ControlSocket(std::move(socket))) {}

RunResult Control::Once(const std::string& run_id,
                        const std::function<bool(Term&)>& work,
                        std::chrono::milliseconds timeout) const {
  OnceOptions options;
  options.timeout = timeout;
  return OnceWith(run_id, work, options);
}

RunResult Control::OnceWith(const std::string& run_id,
                            const std::function<bool(Term&)>& work,
                            const OnceOptions& options) const {
  Demand demand;
  demand.kind = options.key ? GrantKind::kLock : GrantKind::kTerm;
  demand.lease = lease_;
  demand.key = options.key.value_or("");
  demand.run = run_id;
  demand.lapse = options.lapse;
  const std::string error = CallError(demand, static_cast<bool>(work));
  if (!error.empty()) return {RunOutcome::kError, error};
  const ControlResult result =
      AcquireOnControl(socket_, {demand, "the run did not begin", {"done"}},
                       options.timeout, options.stop);
  const Grant::Result& acquired = result.acquired;
  if (acquired.refusal.reason == "done") return {RunOutcome::kSkipped, ""};
  if (!acquired.grant) {
    return {result.wrong_setup ? RunOutcome::kError : RunOutcome::kNotHeld,
            result.why};
  }

  // Also if `work` throws.
  const auto fail = [](Grant* grant) { grant->Unlock(/*succeeded=*/false); };
  std::unique_ptr<Grant, decltype(fail)> unfinished(acquired.grant.get(), fail);
  {
    Term term(acquired.grant, acquired.claim, /*of_run=*/true, options.stop);
    const bool succeeded = !term.Ended() && work(term);
    // After Complete, the sidecar decides: it knows whether another caller had
    // the key.
    if (term.Ended() && !term.Completed()) {
      return {RunOutcome::kNotHeld,
              "the term ended during the run: " + term.Why() +
                  "; the run is not recorded, because its work did not call "
                  "Complete()"};
    }
    if (!succeeded) return {RunOutcome::kFailed, "the work failed"};
  }
  std::string why = unfinished.release()->Unlock(/*succeeded=*/true);
  return {why.empty() ? RunOutcome::kRan : RunOutcome::kNotHeld,
          std::move(why)};
}

RunResult OnceWith(const std::string& run_id,
                   const std::function<bool(Term&)>& work,
                   const OnceOptions& options) {
  return Control().OnceWith(run_id, work, options);
}

RunResult Once(const std::string& run_id,
               const std::function<bool(Term&)>& work,
               std::chrono::milliseconds timeout) {
  return Control().Once(run_id, work, timeout);
}

}  // namespace tenure
