#include "sidecar/daemon/report/report_thread.h"

#include <utility>  // Asio's coroutine header needs it and does not include it.

// cpprestsdk's macro U breaks other headers.
#define _TURN_OFF_PLATFORM_STRING
#include <pplx/threadpool.h>

#include <boost/asio/steady_timer.hpp>
#include <boost/system/system_error.hpp>
#include <mutex>

#include "sidecar/support/os/signals.h"

namespace tenure::report {

bool StartReportThread() {
  // The pool is a global of cpprestsdk, so its state is global here too.
  static std::mutex mutex;
  static bool has_pool = false;
  static bool started = false;
  const std::lock_guard<std::mutex> lock(mutex);
  if (started) return true;
  const os::SignalsBlocked blocked;
  try {
    if (!has_pool) crossplat::threadpool::initialize_with_threads(1);
    has_pool = true;
    const Timer first;  // The first timer opens the context's descriptors.
    started = true;
  } catch (const boost::system::system_error&) {
    return false;
  }
  return true;
}

boost::asio::io_context& ReportContext() {
  return crossplat::threadpool::shared_instance().service();
}

struct Timer::Clock {
  boost::asio::steady_timer timer{ReportContext()};
};

Timer::Timer() : clock_(std::make_unique<Clock>()) {}

Timer::~Timer() = default;

void Timer::RunAfter(Duration delay, std::function<void()> task) {
  clock_->timer.expires_after(delay);
  clock_->timer.async_wait([task = std::move(task)](auto error) {
    if (!error) task();
  });
}

void Timer::Cancel() { clock_->timer.cancel(); }

}  // namespace tenure::report
