// TermVerdict: how the commands of a holder fare in its term. It applies rule 1
// of trials.h.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_TERM_VERDICT_H_
#define TENURE_AUTHORITY_POLICY_TERM_VERDICT_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "sidecar/authority/control_input.h"
#include "sidecar/authority/policy/revisions_text.h"
#include "sidecar/base/instant.h"

namespace tenure {

class TermVerdict {
 public:
  static constexpr std::size_t kMaxCommands = 64;

  // `timeout` is 0 if the commands decide it.
  TermVerdict(Duration proof, Duration timeout)
      : proof_(proof), timeout_(timeout) {}

  // Events of an exec. It takes part from its first report of health, which it
  // also sends while it waits.
  void OnHealth(const KeepRun& report, const Instant& now);
  void OnStarted(const std::string& by, const Instant& now);
  void OnEnded(const FinishWork& job, const Instant& now);
  void OnLeft(const std::string& by);
  void Forget(const std::string& by) { commands_.erase(by); }

  // With `doubles`, the timeout doubles for each unready holder on `stored`.
  void Begin(RevisionState state, bool doubles, const StoredRevisions& stored,
             const Instant& now);
  void Judge(const Instant& now);
  // Forgets the last term.
  void Reset();
  // Sets `unready` and `healthy` for the term with this generation.
  void Describe(const std::string& generation, StoredRevisions* stored) const;

  // kUntried until Begin.
  RevisionState state() const { return term_.state; }
  // Whether it has run out of its timeout, and has not been ready since.
  bool overdue() const { return term_.overdue; }
  // Whether a command has failed beside others.
  bool broken() const { return term_.broken; }

  bool AnyWaitsOrRuns() const;
  bool AnyStarted() const;

 private:
  struct Command {
    Duration start_limit{0};
    bool started = false;  // in this term
    bool connected = true;
    std::optional<Instant> ready_since;
  };
  struct Term {
    RevisionState state = RevisionState::kUntried;
    int unready_before = 0;  // holders in a row, until this one is ready
    bool doubles = false;
    Duration usual_start{0};
    // The timeout runs from the start, or from when a proven holder was ready.
    Instant clock;
    std::optional<Duration> start;  // the time to become ready, once proven
    bool overdue = false;
    bool broken = false;
  };

  // For how long all commands have been ready; nullopt if one is not.
  std::optional<Duration> ReadyFor(const Instant& now) const;
  Duration Timeout() const;
  void Prove(Duration ready_for, const Instant& now);

  const Duration proof_;
  const Duration timeout_;
  std::map<std::string, Command> commands_;
  Term term_;
  Instant started_;  // the first of the running commands
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_TERM_VERDICT_H_
