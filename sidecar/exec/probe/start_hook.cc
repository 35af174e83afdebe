#include "sidecar/exec/probe/start_hook.h"

#include <chrono>

#include "sidecar/support/base/deadline.h"
#include "sidecar/support/http/client.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/pause.h"

namespace tenure::probe {

void WaitForSidecarStart(std::uint16_t probe_port, Duration patience) {
  Deadline give_up{os::ReadClocks().instant, patience};
  while (!give_up.Passed(os::ReadClocks().instant)) {
    const Result<http::Answer> answer =
        http::Ask({.port = probe_port}, {.target = "/decidedz"}, patience);
    if (answer && answer->status != 503) return;
    if (answer) give_up.from = os::ReadClocks().instant;
    os::Pause(std::chrono::milliseconds(50));
  }
}

}  // namespace tenure::probe
