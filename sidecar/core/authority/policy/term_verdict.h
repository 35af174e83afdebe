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

#include "sidecar/core/authority/control_input.h"
#include "sidecar/core/authority/policy/revisions_text.h"
#include "sidecar/support/base/instant.h"

namespace tenure {

class TermVerdict {
 public:
  static constexpr std::size_t kMaxCommands = 64;

  TermVerdict(Duration proof, Duration timeout)
      : proof_(proof), timeout_(timeout) {}

  // Events of an exec. It takes part from its first report of health, which it
  // also sends while it waits.
  void OnHealth(const KeepRun& report, const Instant& now);
  void OnStarted(const std::string& by, const Instant& now);
  void OnEnded(const FinishWork& job, const Instant& now);
  void OnLeft(const std::string& by);
  void Forget(const std::string& by) { commands_.erase(by); }

  void Begin(RevisionState state) { term_.state = state; }
  // The timeout does not apply to a revision that is `proven`.
  void Judge(bool proven, const Instant& now);
  // Forgets the last term.
  void Reset();
  void Describe(StoredRevisions::Leader* leader) const;

  // kUntried until Begin.
  RevisionState state() const { return term_.state; }
  // Whether a command has started in this term.
  bool began() const { return term_.began; }
  // Whether people should hear that it is unready.
  bool unready() const { return term_.unready; }
  // Whether it has failed so late that another attempt would cost too much.
  bool spent() const { return term_.spent; }
  // Whether a command has failed on trial, or beside others: the term must end.
  bool broken() const { return term_.broken; }

  bool AnyWaitsOrRuns() const;
  bool AnyStarted() const;
  // Whether a holder may get requests: each command has been ready since its
  // start, or no command has ever taken part.
  bool Serves() const;

 private:
  struct Command {
    Duration start_limit{0};
    bool started = false;  // in this term
    bool connected = true;
    bool was_ready = false;  // since then
    std::optional<Instant> ready_since;
  };
  struct Term {
    RevisionState state = RevisionState::kUntried;
    bool began = false;
    bool healthy = false;  // it has passed a proof
    bool unready = false;
    bool timed_out = false;
    bool spent = false;
    bool broken = false;
  };

  // For how long all commands have been ready; nullopt if one is not.
  std::optional<Duration> ReadyFor(const Instant& now) const;
  void Prove();
  void Fail(bool late);

  const Duration proof_;
  const Duration timeout_;
  std::map<std::string, Command> commands_;
  Term term_;
  Instant started_;     // the first of the running commands
  Instant last_ready_;  // or `started_`
  bool had_commands_ = false;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_TERM_VERDICT_H_
