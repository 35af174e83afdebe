#include "sidecar/exec/process/probe_state.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/descriptor.h"
#include "sidecar/support/os/whole_file.h"

namespace tenure::exec {
namespace {

constexpr std::string_view kStoppingLine = "stopping\n";

// A POSIX lock belongs to one process. Children do not inherit it, and a reader
// can test for it without taking it.
struct flock WholeFileLock() {
  struct flock lock{};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  return lock;
}

std::string LastError() { return std::generic_category().message(errno); }

}  // namespace

Result<ProbeStateWriter> ProbeStateWriter::Open(const std::string& path) {
  os::Descriptor file(
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
  if (file.get() < 0) {
    return Fail(ErrorCode::kInvalidArgument,
                "--probe-state: cannot write " + path + ": " + LastError() +
                    "; name a file in a writable volume");
  }
  return ProbeStateWriter(path, std::move(file));
}

Result<void> ProbeStateWriter::MarkStarted(const Instant& now) const {
  // The lock comes last, so that a reader never sees a partial line.
  struct flock lock = WholeFileLock();
  if (::ftruncate(file_.get(), 0) != 0 ||
      !os::WriteAll(file_.get(), std::to_string(now.boot.count()) + "\n") ||
      ::fcntl(file_.get(), F_SETLK, &lock) != 0) {
    return Fail(ErrorCode::kUnavailable,
                "--probe-state: cannot write and lock the file: " +
                    LastError() + "; each `tenure exec` needs its own");
  }
  return {};
}

void ProbeStateWriter::MarkStopping() const {
  os::WriteAll(file_.get(), kStoppingLine);
}

void ProbeStateWriter::MarkEnded() const {
  os::WriteAll(file_.get(), "ended\n");
}

void ProbeStateWriter::MarkWaiting() const {
  struct flock lock = WholeFileLock();
  lock.l_type = F_UNLCK;
  ::fcntl(file_.get(), F_SETLK, &lock);
  ::lseek(file_.get(), 0, SEEK_SET);
}

void ProbeStateWriter::KeepAcrossExec() const {
  ::fcntl(file_.get(), F_SETFD, 0);
}

Result<CommandState> ReadCommandState(const std::string& path) {
  const os::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0 && errno == ENOENT) return CommandState{};
  struct flock lock = WholeFileLock();
  if (file.get() < 0 || ::fcntl(file.get(), F_GETLK, &lock) != 0) {
    return Fail(ErrorCode::kUnavailable,
                "--state: cannot read " + path + ": " + LastError());
  }
  if (lock.l_type == F_UNLCK) return CommandState{};
  const std::string text = os::ReadAll(file.get()).value_or("");
  std::string_view rest = text;
  const auto started = ReadNumber<std::int64_t>(TakeUntil(&rest, "\n"));
  if (!started || *started < 0) {
    return Fail(
        ErrorCode::kUnavailable,
        "--state: " + path + " is not from `tenure exec --probe-state`");
  }
  using Phase = CommandState::Phase;
  Phase phase = rest.empty() ? Phase::kRunning : Phase::kEnded;
  if (rest == kStoppingLine) phase = Phase::kStopping;
  return CommandState{phase, Duration{*started}};
}

std::optional<std::int32_t> StoredCount::Read() const {
  const std::string text = os::ReadWholeFile(path_).value_or("");
  std::string_view rest = text;
  if (TakeUntil(&rest, " ") != start_) return std::nullopt;
  return ReadNumber<std::int32_t>(rest);
}

Result<void> StoredCount::Write(std::int32_t count) const {
  return os::WriteWholeFile(path_, start_ + " " + std::to_string(count));
}

}  // namespace tenure::exec
