// ForeignElector: a client-go elector on the same Lease, step by step as
// tools/leaderelection/leaderelection.go has it (v0.37). It knows nothing of
// generations, sees times cut to whole seconds, allows no drift, creates the
// Lease that is missing, takes one that names no holder at once, and releases
// whoever holds when it has not noticed yet that it lost.
//
// A dropping one is another program: it replaces the whole object, and with it
// our annotations, and looks before it releases.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_SIM_FOREIGN_ELECTOR_H_
#define TENURE_TESTS_SIM_FOREIGN_ELECTOR_H_

#include <cstdint>
#include <optional>
#include <string>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "tests/sim/api_service.h"
#include "tests/sim/scene.h"

namespace tenure::sim {

class ForeignElector {
 public:
  ForeignElector(Scene* scene, ApiService* service, int lease, bool drops)
      : scene_(scene), service_(service), lease_(lease), drops_(drops) {}

  // Contends from now on for `lasts`; then it is killed, or ended by SIGTERM,
  // perhaps after it stood still.
  void Run(Duration lasts);

  // For tests that steer by hand.
  // Process by process: contends until Stall.
  void Begin();
  // Stands still: neither renews nor notices anything.
  void Stall() { ++turn_; }
  // SIGTERM: what it does last, with what it knows.
  void Release();
  bool IsLeader() const { return observed_.holder == name_; }

 private:
  // LeaderElectionRecord, as it compares it.
  struct Observed {
    std::string holder;
    std::int32_t duration_seconds = 0;
    std::int64_t acquired = 0;  // s
    std::int64_t renewed = 0;   // s
    std::int32_t transitions = 0;
    friend bool operator==(const Observed&, const Observed&) = default;
  };
  static Observed Seen(const LeaseRecord& record);

  void Again(Duration in);
  void Turn();
  bool TryAcquireOrRenew();
  bool IsValid() const;
  bool Get();
  bool Update(const Observed& next);
  void SetObserved(const Observed& record);
  void End();

  Scene* const scene_;
  ApiService* const service_;
  const int lease_;
  const bool drops_;
  bool running_ = false;
  std::uint64_t turn_ = 0;  // the next one; what else is queued is void
  TrueTime until_ = TrueTime::max();
  TrueTime succeeded_{0};

  // Of this process.
  int number_ = 0;
  std::string name_;
  std::optional<LeaseRecord> lock_;  // as last read or written; none: absent
  std::optional<Observed> raw_;      // as last read
  Observed observed_;
  TrueTime observed_at_{0};
};

}  // namespace tenure::sim

#endif  // TENURE_TESTS_SIM_FOREIGN_ELECTOR_H_
