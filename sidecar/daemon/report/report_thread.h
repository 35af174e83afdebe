// All reports are sent on one thread, which is the only thread of cpprestsdk's
// pool. Nothing may block on it: the other reports would wait, and cpprestsdk's
// timeouts would not fire.
//
// The thread is started on demand, so a sidecar that reports nothing does not
// pay for it. It ends with the process.
//
// Thread safety: any thread may call the functions. A Timer needs a lock if
// several threads use it.
#ifndef TENURE_REPORT_REPORT_THREAD_H_
#define TENURE_REPORT_REPORT_THREAD_H_

#include <functional>
#include <memory>

#include "sidecar/support/base/instant.h"

namespace boost::asio {
class io_context;
}  // namespace boost::asio

namespace tenure::report {

// Starts the thread unless it is running. Returns false if the process is at
// its limit of threads or descriptors; a later call may succeed.
bool StartReportThread();

// REQUIRES: the thread was started.
boost::asio::io_context& ReportContext();

// A Timer runs a task on the report thread. Its destruction cancels the task.
class Timer {
 public:
  // REQUIRES: the thread was started.
  Timer();
  ~Timer();
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;

  // Both cancel the previous task, which still runs if it was already due.
  void RunAfter(Duration delay, std::function<void()> task);
  void Cancel();

 private:
  struct Clock;
  const std::unique_ptr<Clock> clock_;
};

}  // namespace tenure::report

#endif  // TENURE_REPORT_REPORT_THREAD_H_
