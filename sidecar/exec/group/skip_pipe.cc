#include "sidecar/exec/group/skip_pipe.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cstdlib>

#include "sidecar/support/base/text.h"

namespace tenure::exec {

SkipPipe::SkipPipe(const std::string& outer, bool nests) {
  ::unsetenv(kSkipPipeVariable);  // NOLINT(concurrency-mt-unsafe): one thread
  const int given = ReadNumber<int>(outer).value_or(-1);
  struct stat file{};
  if (given > STDERR_FILENO && ::fstat(given, &file) == 0 &&
      S_ISFIFO(file.st_mode)) {
    outer_ = os::Descriptor(given);
    ::fcntl(given, F_SETFD, FD_CLOEXEC);
  }
  std::array<int, 2> ends{};
  if (!nests || ::pipe2(ends.data(), O_CLOEXEC) != 0) return;
  read_end_ = os::Descriptor(ends[0]);
  write_end_ = os::Descriptor(ends[1]);
  ::fcntl(write_end_.get(), F_SETFD, 0);
}

void SkipPipe::PassTo(Command* command) const {
  if (write_end_.get() < 0) return;
  command->environment.emplace_back(kSkipPipeVariable,
                                    std::to_string(write_end_.get()));
}

bool SkipPipe::InnerSkipped() const {
  return read_end_.get() >= 0 && os::Poll(read_end_.get(), POLLIN);
}

void SkipPipe::TellOuter() const {
  if (outer_.get() < 0) return;
  [[maybe_unused]] const ssize_t wrote = ::write(outer_.get(), "s", 1);
}

}  // namespace tenure::exec
