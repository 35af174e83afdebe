// Contender: a pod of a drill: a sidecar, and a writer behind `tenure exec`.
//
// Thread safety: the main thread of a process that has no other: it forks.
// Invariants: of each answer of the sidecar it is known between which two
// instants it was given.
#ifndef TENURE_LAB_DRILL_CONTENDER_H_
#define TENURE_LAB_DRILL_CONTENDER_H_

#include <sys/types.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lab/drill/child.h"
#include "lab/drill/event.h"
#include "lab/drill/writer.h"
#include "sidecar/core/status/lease_status.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/http/client.h"

namespace tenure::drill {

class Contender {
 public:
  Contender(std::string folder, WriterOptions writer);

  const std::string& name() const { return writer_options_.name; }

  // `run_flags` are of `tenure run`, without the sockets.
  void StartSidecar(
      const std::vector<std::string>& run_flags,
      std::vector<std::pair<std::string, std::string>> environment);
  void StartWrapper();

  // Asks the sidecar, if no question is open. Returns an event if it does not
  // answer any more; instants are on the boot clock.
  std::optional<DrillEvent> Ask(const Instant& now);
  int fd() const { return link_.waiting() ? link_.fd() : -1; }
  // Reads the answer to a pending Ask. Returns an event if the certainty or the
  // generation has changed.
  std::optional<DrillEvent> Receive(const Instant& now);
  const std::optional<status::LeaseStatus>& report() const { return report_; }
  // When the question was sent whose answer came last.
  const Instant& last_asked() const { return last_asked_; }
  bool Held() const {
    return report_ && report_->certainty == Certainty::kHeld;
  }

  // Stops every process at once, as in a pod that is paused. They go on in the
  // worst order: first the writer, later its guards.
  void Freeze();
  void ResumeWriter(pid_t writer);
  void ResumeGuards();
  bool frozen() const { return frozen_; }

  // The sidecar and the wrapper, as when a pod is killed; neither comes back.
  void Kill();
  // The work is over: ends the writer, then the sidecar releases.
  void StopWork(pid_t writer);
  void StopSidecar();
  bool HasEnded() const { return sidecar_ == 0 && wrapper_ == 0; }
  bool HasStoppedWork() const { return wrapper_ == 0; }

  // Reaps what ended; a wrapper is started again, as a kubelet would. Throws
  // DrillEnded if a sidecar ended that nobody had told to.
  void LookAfter(const Instant& now);

 private:
  std::optional<DrillEvent> Hear(std::optional<status::LeaseStatus> report,
                                 const Instant& now);
  std::string Path(const char* suffix) const {
    return folder_ + "/" + name() + suffix;
  }

  const std::string folder_;
  const WriterOptions writer_options_;
  http::Client link_;
  pid_t sidecar_ = 0;
  pid_t wrapper_ = 0;
  bool restarts_ = true;
  bool frozen_ = false;
  std::optional<Deadline> restart_at_;
  Instant asked_;
  Instant last_asked_;  // of the last answer that came
  std::optional<status::LeaseStatus> report_;
};

}  // namespace tenure::drill

#endif  // TENURE_LAB_DRILL_CONTENDER_H_
