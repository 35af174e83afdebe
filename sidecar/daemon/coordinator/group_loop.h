// GroupLoop: the thread that steps a group::Member and carries out its output.
// It is apart from the loops that renew, so that no list and no crowd of
// callers can delay a renewal (S13).
//
// Thread safety: Run on one thread; the rest from any.
#ifndef TENURE_COORDINATOR_GROUP_LOOP_H_
#define TENURE_COORDINATOR_GROUP_LOOP_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "sidecar/core/group/options.h"
#include "sidecar/kubernetes/ports/group_port.h"

namespace boost::asio {
class io_context;
}

namespace tenure {

class GroupLoop {
 public:
  // Called on the loop's thread.
  struct Callbacks {
    std::function<group::Membership()> membership;
    // After each step: Member::highest_version.
    std::function<void(std::uint64_t)> on_version;
    std::function<void(const group::Notice&)> on_notice;
    // After Drain, nothing is held. Has to stop the renewals.
    std::function<void()> on_drained;
    // And then the member's Lease is deleted, or that has failed.
    std::function<void()> on_left;
  };

  GroupLoop(group::Options options, Callbacks callbacks);
  ~GroupLoop();

  boost::asio::io_context& context();

  void Run(GroupStore* store);  // until Stop
  void Stop();
  void Drain();
  void MembershipChanged();
  void Submit(group::Call call, GroupPort::Done done);

  struct Status {
    group::Stats stats;
    std::string not_listed = "it is being listed";
    Instant beat;
  };
  Status status() const;

 private:
  class State;
  const std::unique_ptr<State> state_;
};

}  // namespace tenure

#endif  // TENURE_COORDINATOR_GROUP_LOOP_H_
