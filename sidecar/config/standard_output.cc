#include "sidecar/config/standard_output.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <string>
#include <system_error>

#include "sidecar/config/verb_flags.h"
#include "sidecar/support/base/exit_code.h"

namespace tenure::config {
namespace {

int g_error = 0;  // of the first flush that failed

}  // namespace

void ReserveStandardStreams() {
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(fd, F_GETFD) >= 0 || errno != EBADF) continue;
    // open() takes the lowest free number, which is `fd`. Opened the wrong way
    // round, so that reading or writing fails.
    const int way = fd == STDIN_FILENO ? O_WRONLY : O_RDONLY;
    [[maybe_unused]] const int opened =
        ::open("/dev/null", way | O_CLOEXEC);  // NOLINT(android-cloexec-open)
  }
}

bool FlushOutput() {
  errno = 0;
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return true;
  if (g_error == 0) g_error = errno;
  return false;
}

int ExitCodeOfOutput(int code) {
  if (FlushOutput()) return code;
  return Refuse("cannot write the result to stdout: " +
                    (g_error != 0 ? std::generic_category().message(g_error)
                                  : std::string("it was lost on the way")),
                kExitOutputLost);
}

}  // namespace tenure::config
