// ExitOnSignals: lets a stop signal end this process during a blocking call.
//
// Thread safety: the main thread of a process that has no other.
#ifndef TENURE_OS_EXIT_ON_SIGNALS_H_
#define TENURE_OS_EXIT_ON_SIGNALS_H_

#include <csignal>
#include <utility>
#include <vector>

namespace tenure::os {

// While it lives, a forwarded signal ends the process with 128 + its number,
// unless it is ignored or among `harmless`.
class ExitOnSignals {
 public:
  explicit ExitOnSignals(const sigset_t& harmless);
  ~ExitOnSignals();
  ExitOnSignals(const ExitOnSignals&) = delete;
  ExitOnSignals& operator=(const ExitOnSignals&) = delete;

 private:
  sigset_t mask_{};
  std::vector<std::pair<int, struct sigaction>> actions_;
};

}  // namespace tenure::os

#endif  // TENURE_OS_EXIT_ON_SIGNALS_H_
