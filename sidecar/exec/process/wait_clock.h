// WaitClock: how long `tenure exec` has waited and may still wait, and when it
// reports that.
//
// Thread safety: a value; time is an argument.
#ifndef TENURE_EXEC_PROCESS_WAIT_CLOCK_H_
#define TENURE_EXEC_PROCESS_WAIT_CLOCK_H_

#include <optional>
#include <string>

#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"

namespace tenure::exec {

class WaitClock {
 public:
  WaitClock(const Instant& start, std::optional<Duration> timeout);

  const Instant& start() const { return start_; }
  // max() without a timeout, and with a timeout of 0.
  Duration TimeLeft(const Instant& now) const;

  // A line is due after a second, and then every minute.
  const Deadline& next_line() const { return next_line_; }
  // After the first line: the next one is due at once.
  void ReportAgain();
  void DelayFirstLine(Duration delay);
  // "waiting for WHAT; giving up in 5s", and schedules the next line.
  std::string TakeLine(const Instant& now, const std::string& what);

 private:
  Instant start_;
  Duration timeout_;
  Deadline next_line_;
  bool reported_ = false;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_WAIT_CLOCK_H_
