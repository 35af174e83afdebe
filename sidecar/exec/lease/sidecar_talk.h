// SidecarTalk: asks a sidecar for its state when there is reason to, and one
// control question at a time in between; never makes its owner wait.
//
// Each question says who asks, so that the sidecar notices when it is heard of
// no more.
//
// Thread safety: one thread at a time.
// Invariants: every answer carries the instant before its question was sent
// (S1). A watched event is only a cue to ask.
#ifndef TENURE_EXEC_LEASE_SIDECAR_TALK_H_
#define TENURE_EXEC_LEASE_SIDECAR_TALK_H_

#include <cstdint>
#include <optional>
#include <string>

#include "sidecar/core/authority/run_id.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/http/client.h"

namespace tenure::exec {

// What came of one question.
struct SidecarReply {
  enum class Kind { kState, kWork, kRun, kDone };
  Kind kind = Kind::kState;
  Instant asked;
  int status = 0;    // 0: no answer
  std::string text;  // the body, or why there is none
  bool sent = true;  // false: certainly not asked
};

class SidecarTalk {
 public:
  // `lease` may be empty. `self`: who asks, and the run it is to carry out, if
  // that is to happen once.
  SidecarTalk(const std::string& control_socket, const std::string& lease,
              WorkRun self, bool rerun = false);

  // Asks for the state again after `wait`, unless that is due sooner anyway.
  void AskAgain(const Instant& now, Duration wait);
  // Asked before the state is; one at a time. `code`: the exit code of the
  // work. `stopped`: it did not fail by itself.
  void AskControl(SidecarReply::Kind kind, std::int64_t generation,
                  const std::string& lease, int code = 0, bool stopped = false);
  // From now on the sidecar hears, with questions for the state, that we carry
  // out our run.
  void KeepRun() { keeps_run_ = true; }
  // The work is to be registered only while the pod has no other.
  void WorkAlone() { alone_ = true; }
  // Queries of the status say whether the wait is about to time out.
  void SetUrgent(bool urgent) { urgent_ = urgent; }
  // They and the report of the end also say whether the command is healthy, if
  // that is set, and how long it may take to become so.
  void SetHealth(std::optional<bool> healthy, Duration start_limit);
  // From now on the state of this lease: of several slots, the one that was
  // granted.
  void Follow(const std::string& lease);
  // From now on only control questions are asked.
  void StopAsking();

  // Sends what is due. May have something to say at once: no connection.
  std::optional<SidecarReply> Send(const Instant& now);
  // Reads what is there. Call after polling the descriptors.
  std::optional<SidecarReply> Receive(const Instant& now);
  Duration NextDeadline(const Instant& now) const;

  int link_fd() const { return link_.fd(); }
  int feed_fd() const { return feed_.fd(); }

 private:
  struct Control {
    SidecarReply::Kind kind;
    std::int64_t generation;
    std::string lease;
    int code;
    bool stopped;
  };

  std::string ControlTarget(const Control& control);
  std::string StateTarget();
  void KeepWatching(const Instant& now);

  const WorkRun self_;
  const bool rerun_;  // a run that is recorded is recorded again
  std::string lease_;
  http::Client link_;
  http::Client feed_;             // events
  std::optional<Deadline> next_;  // state
  std::optional<Deadline> watch_again_;
  std::optional<Control> control_;
  SidecarReply question_;  // while link_.waiting()
  bool keeps_run_ = false;
  bool alone_ = false;
  bool urgent_ = false;
  std::string health_;  // parameters, each after a "&"
  bool asking_ = true;
};

// Tells the sidecar once that the work is done, and waits at most two seconds
// for the answer.
void TellDone(const std::string& control_socket, const std::string& lease,
              const WorkRun& self, std::int64_t generation);

}  // namespace tenure::exec

#endif  // TENURE_EXEC_LEASE_SIDECAR_TALK_H_
