#include "sidecar/support/os/container_init.h"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <optional>
#include <string>
#include <system_error>

#include "sidecar/support/base/text.h"
#include "sidecar/support/os/whole_file.h"

namespace tenure::os {
namespace {

// PIDFD_THREAD: readable when one thread has exited. Older headers lack it.
constexpr int kPidfdOfThread = O_EXCL;

}  // namespace

Descriptor OpenContainerInit() {
  std::error_code ignored;
  const bool ours =
      ::getpid() == 1 ||
      std::filesystem::equivalent("/proc/1/exe", "/proc/self/exe", ignored);
  return ours ? OpenProcess(1) : Descriptor();
}

bool MayBeContainerInit(int fd) {
  const std::optional<std::string> info =
      ReadWholeFile("/proc/self/fdinfo/" + std::to_string(fd));
  if (!info || (::fcntl(fd, F_GETFL) & kPidfdOfThread) != 0) return false;
  // Only a pidfd has these lines. The last number is the pid in the process's
  // own namespace: 0 if we cannot see that, and -1 once it is reaped.
  std::string pid;
  for (const std::string& line : Split(*info, '\n')) {
    if (line.starts_with("Pid:\t") || line.starts_with("NSpid:\t")) {
      pid = line.substr(line.rfind('\t') + 1);
    }
  }
  return pid == "1" || pid == "0";
}

}  // namespace tenure::os
