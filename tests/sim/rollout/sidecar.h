// Sidecar: one process with the production core, on the simulated API server.
// It must outlive the event queue's last task, even after Kill().
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_SIM_ROLLOUT_SIDECAR_H_
#define TENURE_TESTS_SIM_ROLLOUT_SIDECAR_H_

#include <cstdint>
#include <functional>
#include <string>

#include "sidecar/core/authority/lease_authority.h"
#include "tests/sim/rollout/stage.h"

namespace tenure::sim::rollout {

class Sidecar {
 public:
  // `on_event` stands for /v1/watch.
  Sidecar(Stage* stage, const std::string& pod, int revision,
          std::function<void()> on_event);

  // Returns whether a control input was accepted.
  bool Step(const Input& input);
  void Kill();

  bool alive() const { return alive_; }
  const AuthoritySnapshot& snapshot() const { return snapshot_; }
  CertaintyAnswer Certainty() const { return CertaintyAt(snapshot_, Now()); }

 private:
  Moment Now() const;
  void Send(const Request& request);
  void Transmit(const Request& request, Duration waited);
  void Finish(std::uint64_t id, Answer answer, Duration waited = 0s);
  void OnWatchEvent(const WatchEvent& event);
  void SteerWatch();
  void TickIn(Duration delay);

  Stage& stage_;
  const int node_;
  const std::function<void()> on_event_;
  LeaseAuthority core_;
  AuthoritySnapshot snapshot_;
  bool alive_ = true;
  std::uint64_t in_flight_ = 0;  // the request's id
  std::uint64_t watch_ = 0;      // the service's
  std::uint64_t watch_round_ = 0;
  bool watch_expired_ = false;
  TrueTime tick_at_ = kNever;
};

}  // namespace tenure::sim::rollout

#endif  // TENURE_TESTS_SIM_ROLLOUT_SIDECAR_H_
