#include "tenure/lock.h"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "control_socket.h"
#include "demand.h"
#include "grant.h"
#include "sidecar.h"
#include "tenure/tenure.h"

namespace tenure {
namespace {

constexpr std::size_t kLongestHolder = 1000;

ControlResult Acquire(const std::string& key, const LockOptions& options) {
  if (const std::string error = KeyError(key); !error.empty())
    return {{}, error, true};
  if (options.hold_at_least.count() < 0) {
    return {{}, "hold_at_least must not be negative", true};
  }
  Demand demand;
  demand.kind = GrantKind::kLock;
  demand.key = key;
  demand.hold = options.hold_at_least;
  return AcquireOnControl(
      ControlSocket(options.control_socket),
      {demand, "the lock was not granted", {"busy", "limit"}}, options.timeout);
}

}  // namespace

struct HeldLock::State {
  std::string key;
  ControlResult result;
  std::optional<Term> term;  // if it was granted
  std::once_flag unlocked;
  bool held_throughout = false;  // known once it is unlocked
};

HeldLock::HeldLock(const std::string& key, const LockOptions& options)
    : state_(std::make_unique<State>()) {
  state_->key = key;
  state_->result = Acquire(key, options);
  const Grant::Result& acquired = state_->result.acquired;
  if (acquired.grant) state_->term = Term(acquired.grant, acquired.claim);
}

HeldLock::HeldLock(HeldLock&&) noexcept = default;

HeldLock& HeldLock::operator=(HeldLock&& other) noexcept {
  if (this != &other) {
    Unlock();
    state_.swap(other.state_);
  }
  return *this;
}

HeldLock::~HeldLock() { Unlock(); }

bool HeldLock::Unlock() {
  if (!state_ || !state_->term || state_->result.acquired.grant->Inherited())
    return false;
  std::call_once(state_->unlocked, [this] {
    state_->term->Generation();  // notices a loss since the last query
    state_->held_throughout = !state_->term->Ended();
    state_->term->Leave();
    state_->result.acquired.grant->Release();
    state_->result.acquired.grant->Close();
  });
  return state_->held_throughout;
}

LockOutcome HeldLock::Outcome() const {
  const ControlResult& result = state_->result;
  if (result.acquired.grant) return LockOutcome::kLocked;
  if (result.wrong_setup) return LockOutcome::kError;
  return result.acquired.refusal.reason == "busy" ? LockOutcome::kBusy
                                                  : LockOutcome::kNotHeld;
}

std::string HeldLock::BusyHolder() const {
  if (Outcome() != LockOutcome::kBusy) return "";
  return Text(Grant::DocumentIn(state_->result.acquired.claim), R"("holder":")",
              kLongestHolder);
}

std::optional<std::int64_t> HeldLock::Generation() {
  return state_->term ? state_->term->Generation() : std::nullopt;
}

std::string HeldLock::Why() const {
  return state_->term ? state_->term->Why() : state_->result.why;
}

std::string HeldLock::Holder() const {
  return state_->term ? state_->term->Holder() : "";
}

std::string HeldLock::Key() const { return state_->key; }

bool HeldLock::Ended() const { return !state_->term || state_->term->Ended(); }

bool HeldLock::WaitForEnd(std::chrono::milliseconds at_most) const {
  return !state_->term || state_->term->WaitForEnd(at_most);
}

HeldLock Lock(const std::string& key, const LockOptions& options) {
  return {key, options};
}

HeldLock Lock(const std::string& key, std::chrono::milliseconds timeout,
              std::chrono::milliseconds hold_at_least) {
  return Lock(key, LockOptions{timeout, hold_at_least, ""});
}

}  // namespace tenure
