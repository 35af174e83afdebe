// Logs a long wait with its cause.
//
// Thread safety: Log may be called by any thread. The classes belong to one.
#ifndef TENURE_WAITER_H_
#define TENURE_WAITER_H_

#include <atomic>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "demand.h"
#include "http_exchange.h"

namespace tenure {

inline constexpr std::chrono::seconds kFirstReminder(10);
inline constexpr std::chrono::seconds kRemindEvery(60);

// Writes one line to standard error.
void Log(const std::string& message);

// Is due after kFirstReminder, and then every kRemindEvery.
class Reminder {
 public:
  // The time since its construction, such as "70s", once each time it is due.
  std::optional<std::string> Due();

 private:
  BootTime began_ = SinceBoot();
  BootTime next_ = began_ + kFirstReminder;
};

// One caller's wait for a grant.
class Waiter {
 public:
  // `stop` ends the wait. It may be null.
  Waiter(std::string address, Demand demand, const std::atomic<bool>* stop)
      : address_(std::move(address)), demand_(std::move(demand)), stop_(stop) {}

  const std::string& address() const { return address_; }
  const Demand& demand() const { return demand_; }
  const std::atomic<bool>* stop() const { return stop_; }

  void Refused(std::string why) { refusal_ = std::move(why); }
  // Logs the wait if that is due.
  void Remind();

 private:
  std::string Cause() const;

  const std::string address_;
  const Demand demand_;
  const std::atomic<bool>* const stop_;
  Reminder reminder_;
  std::string refusal_ = "the sidecar has not decided yet";  // the latest
};

}  // namespace tenure

#endif  // TENURE_WAITER_H_
