#include "sidecar/support/os/descriptor.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "sidecar/support/base/duration_text.h"

namespace tenure::os {

bool Poll(int fd, short events, Duration at_most) {
  pollfd one{fd, events, 0};
  const auto wait = std::chrono::ceil<std::chrono::milliseconds>(
      std::clamp<Duration>(at_most, Duration{0}, std::chrono::minutes(1)));
  return ::poll(&one, 1, static_cast<int>(wait.count())) > 0;
}

int CountDescriptors() {
  std::error_code error;
  int count = 0;
  for (std::filesystem::directory_iterator at("/proc/self/fd", error), end;
       !error && at != end; at.increment(error)) {
    ++count;
  }
  return std::max(count - 1, 0);  // without the one that read the folder
}

void SetSocketOption(int fd, int level, int name, int value) {
  ::setsockopt(fd, level, name, &value, sizeof value);
}

void NoticeDeadPeer(int fd, std::chrono::seconds silence,
                    Duration unacknowledged) {
  constexpr int kProbes = 3;
  const auto idle = static_cast<int>(silence.count());
  const auto limit = static_cast<int>(
      std::clamp<std::int64_t>(WholeMs(unacknowledged), 250, 60'000));
  SetSocketOption(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
  SetSocketOption(fd, IPPROTO_TCP, TCP_KEEPIDLE, idle);
  SetSocketOption(fd, IPPROTO_TCP, TCP_KEEPINTVL, idle / kProbes);
  SetSocketOption(fd, IPPROTO_TCP, TCP_KEEPCNT, kProbes);
  SetSocketOption(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, limit);
}

}  // namespace tenure::os
