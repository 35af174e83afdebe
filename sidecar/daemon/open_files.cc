#include "sidecar/daemon/open_files.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <limits>
#include <string>
#include <system_error>
#include <vector>

#include "sidecar/support/os/descriptor.h"

namespace tenure::daemon {
namespace {

// What the process opens for itself: event queues, timers, listeners, files
// being read again, a resolver's sockets, a credential plugin's pipes, and the
// pidfds of server::ContainerWatch.
constexpr std::int64_t kOwn = 48;
// For each lease: connections for writes, fresh reads and the watch, and a new
// one that replaces each.
constexpr std::int64_t kEachLease = 6;
// A few for each listener, so that probes and one reader are answered.
constexpr std::int64_t kLeastLocal = 20;

std::int64_t Reserved(std::int64_t open, std::size_t leases) {
  return open + kOwn + kEachLease * static_cast<std::int64_t>(leases);
}

}  // namespace

Result<std::int64_t> ShareOf(std::int64_t limit, std::int64_t open,
                             std::size_t leases, std::int64_t more) {
  const std::int64_t reserved = Reserved(open, leases);
  const std::int64_t needed = reserved + kLeastLocal;
  if (limit < needed) {
    return Fail(ErrorCode::kUnavailable,
                "at least " + std::to_string(needed) +
                    " open files are needed, and the limit is " +
                    std::to_string(limit) +
                    "; raise it (ulimit -n, LimitNOFILE= of systemd)");
  }
  return std::min(limit - reserved, kMostLocal + more);
}

Result<std::int64_t> ShareOpenFiles(std::size_t leases, std::int64_t more) {
  const std::int64_t open = os::CountDescriptors();
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) {
    limit.rlim_cur = limit.rlim_max = 1024;
  }
  const std::int64_t wanted = Reserved(open, leases) + kMostLocal + more;
  const rlim_t raised = std::min(limit.rlim_max, static_cast<rlim_t>(wanted));
  if (limit.rlim_cur < raised) {
    const rlimit higher{raised, limit.rlim_max};
    if (setrlimit(RLIMIT_NOFILE, &higher) == 0) limit.rlim_cur = raised;
  }
  constexpr auto kMost = std::numeric_limits<std::int64_t>::max();
  return ShareOf(limit.rlim_cur > rlim_t{kMost}
                     ? kMost
                     : static_cast<std::int64_t>(limit.rlim_cur),
                 open, leases, more);
}

Result<void> CheckFreeFiles(int wanted) {
  std::vector<int> opened;
  for (int i = 0; i < wanted; ++i) {
    const int fd = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (fd < 0) break;
    opened.push_back(fd);
  }
  const int error = errno;
  for (const int fd : opened) ::close(fd);
  const int count = static_cast<int>(opened.size());
  if (count == wanted) return {};
  return Fail(ErrorCode::kUnavailable,
              "cannot open " + std::to_string(wanted) + " more files, only " +
                  std::to_string(count) + " are free (" +
                  std::generic_category().message(error) +
                  "); raise the limit (ulimit -n, LimitNOFILE= of systemd)");
}

}  // namespace tenure::daemon
