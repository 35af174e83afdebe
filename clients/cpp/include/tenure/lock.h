// Locks by name, shared by the sidecars of a group.
//
//   tenure::HeldLock lock = tenure::Lock("export:123");  // waits for it
//   if (lock) Export(lock);  // passes lock.Generation() to the fence
//
// Thread safety: everything here may be shared by threads.
// Invariants: a HeldLock that ended stays ended.
#ifndef TENURE_LOCK_H_
#define TENURE_LOCK_H_

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "tenure/tenure.h"

namespace tenure {

enum class LockOutcome : std::uint8_t {
  kLocked,
  kBusy,     // somebody else has it
  kNotHeld,  // the sidecar could not find out, or is at its limit
  // A bad argument, missing permissions, or a missing group or control socket.
  kError,
};

struct LockOptions {
  // 0 is a try. It waits only for the proof that a silent holder is dead.
  std::chrono::milliseconds timeout = Reader::kNoLimit;
  // Keeps the lock busy for this long after it was taken, even if it is
  // unlocked earlier. The limit is 366 days.
  std::chrono::milliseconds hold_at_least{0};
  // A path; else TENURE_CONTROL_SOCKET, else the path that `tenure exec` uses.
  std::string control_socket;
};

// The result of Lock(). Unless that is kLocked, it has ended already.
class [[nodiscard]] HeldLock {
 public:
  HeldLock(HeldLock&&) noexcept;
  HeldLock& operator=(HeldLock&&) noexcept;
  HeldLock(const HeldLock&) = delete;
  HeldLock& operator=(const HeldLock&) = delete;
  ~HeldLock();  // unlocks

  LockOutcome Outcome() const;
  explicit operator bool() const { return Outcome() == LockOutcome::kLocked; }
  // With kBusy, the identity of the sidecar that holds it, if that is known.
  std::string BusyHolder() const;

  // What to attach to a write that begins now; nullopt: there is no authority
  // to write, and Why() says why. Asks the sidecar each time.
  std::optional<std::int64_t> Generation();
  std::string Why() const;
  // What a fence asks for beside the generation. It differs for each grant.
  std::string Holder() const;
  std::string Key() const;

  bool Ended() const;
  // Waits for the end, and not for longer than that; whether it came.
  bool WaitForEnd(std::chrono::milliseconds at_most) const;
  // As the destructor does. Call it when the work has stopped. False if the
  // lock was lost before, or never granted; Why() says why.
  bool Unlock();

 private:
  friend HeldLock Lock(const std::string& key, const LockOptions& options);
  struct State;
  HeldLock(const std::string& key, const LockOptions& options);

  std::unique_ptr<State> state_;
};

// Waits for the lock `key`. It excludes all other callers in the group, also in
// this process, and is not reentrant.
HeldLock Lock(const std::string& key, const LockOptions& options);
HeldLock Lock(const std::string& key,
              std::chrono::milliseconds timeout = Reader::kNoLimit,
              std::chrono::milliseconds hold_at_least = {});

}  // namespace tenure

#endif  // TENURE_LOCK_H_
