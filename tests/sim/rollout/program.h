// Program: one start of the application, in a guarded or a plain container.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_SIM_ROLLOUT_PROGRAM_H_
#define TENURE_TESTS_SIM_ROLLOUT_PROGRAM_H_

#include <optional>

#include "tests/sim/rollout/stage.h"

namespace tenure::sim::rollout {

// With the kubelet's back-off.
struct Container {
  bool runs() const { return started != kNever; }
  void Start(TrueTime now);
  void End(TrueTime now);

  TrueTime starts_at = kNever;
  TrueTime started = kNever;
  Duration back_off{0};
  bool drained = false;  // by a hook
};

class Program {
 public:
  // It starts now.
  Program(Surroundings* surroundings, const Scene* scene, int revision,
          const Container& container);

  // Whether a start now would become ready, and not crash.
  static bool WouldWork(Surroundings* surroundings, int revision,
                        const Container& container);

  // Call it in each tick. Returns the exit code once it has ended.
  std::optional<int> Run();
  void Stop(Duration takes);
  // It is not ready for this long.
  void Hang(Duration time) { hangs_until_ = now() + time; }

  bool Passes(const probe::ProbeCheck& check, const Container& container) const;
  bool Works() const;
  bool CanWork() const;
  bool CrashesWithin(Duration time) const;
  // Whether it has ever done so.
  bool listened() const { return now() >= listens_at_; }
  bool worked() const { return worked_ || Works(); }
  TrueTime listens_at() const { return listens_at_; }

 private:
  TrueTime now() const { return scene_->now(); }

  const Surroundings* surroundings_;
  const Scene* scene_;
  Release release_;
  TrueTime listens_at_ = kNever;
  TrueTime ready_at_ = kNever;
  TrueTime exits_at_ = kNever;
  TrueTime hangs_until_{0};
  int exit_code_ = 0;
  bool worked_ = false;
};

}  // namespace tenure::sim::rollout

#endif  // TENURE_TESTS_SIM_ROLLOUT_PROGRAM_H_
