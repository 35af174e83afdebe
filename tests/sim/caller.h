// Caller is one `tenure exec`, or one request of a client, in a simulated pod.
// It drives the production state machines of sidecar/core/work, and replaces
// only their transport: it polls the pod's snapshot and delays each request.
//
// An exec outlives its sidecar, and then acts on the last snapshot that it saw.
// A client's grant ends with the sidecar. Destroying a Caller is SIGKILL.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_SIM_CALLER_H_
#define TENURE_TESTS_SIM_CALLER_H_

#include <functional>
#include <memory>
#include <optional>

#include "sidecar/core/work/attempt.h"
#include "sidecar/core/work/client_grant.h"
#include "tests/sim/node.h"
#include "tests/sim/scene.h"

namespace tenure::sim {

struct CallerOptions {
  int lease = 0;
  WorkRun run;
  bool client = false;
  group::Lapse lapse = group::Lapse::kUntilQueried;
  Duration wait{0};
  Duration longest_delay{0};  // of a request to the sidecar
  std::function<void()> on_start;
  // It is called once the outcome is final, before the work is unregistered.
  std::function<void(const work::Outcome&)> on_outcome;
};

class Caller : public std::enable_shared_from_this<Caller> {
 public:
  Caller(Scene* scene, SimNode* node, CallerOptions options);

  // The owner calls this to begin, and regularly while the work runs.
  void Poll();
  // Whether the running work has been told to stop.
  bool MustStop() const;
  // Reports the end of the work. Returns whether it counts as completed.
  bool Finish(int code);

  const work::Attempt& attempt() const {
    return grant_ ? grant_->attempt() : exec_;
  }
  bool terminated() const { return terminated_; }
  bool finished() const { return finished_; }

 private:
  work::LeaseView Lease() const;
  void Refresh();
  work::Command StepExec(const work::LeaseView& lease);
  work::Command StepClient(const work::LeaseView& lease);
  void Send(const work::Command& command);
  void OnReply(bool accepted);
  void Conclude(const work::Outcome& outcome);
  void PollIn(Duration delay);
  ControlRequest Request(ControlRequest::Kind kind) const;
  void Tell(ControlRequest::Kind kind);

  Scene* const scene_;
  SimNode* const node_;
  CallerOptions options_;
  work::Attempt exec_;
  std::optional<work::ClientGrant> grant_;
  std::shared_ptr<const AuthoritySnapshot> snapshot_;
  Deadline give_up_;
  Deadline keep_alive_;
  int process_;  // This sidecar process got the last request.
  int timer_ = 0;
  int code_ = 0;
  bool has_demand_ = false;
  bool terminated_ = false;
  bool finished_ = false;
};

}  // namespace tenure::sim

#endif  // TENURE_TESTS_SIM_CALLER_H_
