#include "sidecar/support/os/pause.h"

#include <poll.h>

#include <chrono>

#include "sidecar/support/base/deadline.h"
#include "sidecar/support/os/clock.h"

namespace tenure::os {

void Pause(Duration length) {
  const Deadline end{ReadClocks().instant, length};
  for (Duration left = length; left > Duration{0};
       left = end.Remaining(ReadClocks().instant)) {
    const auto seconds = std::chrono::floor<std::chrono::seconds>(left);
    const timespec wait{seconds.count(),
                        std::chrono::nanoseconds(left - seconds).count()};
    ::ppoll(nullptr, 0, &wait, nullptr);
  }
}

}  // namespace tenure::os
