#include "sidecar/support/os/terminal.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <string>

#include "sidecar/support/os/child_process.h"
#include "sidecar/support/os/proc_folder.h"
#include "sidecar/support/os/process_entry.h"

namespace tenure::os {
namespace {

constexpr int kMostNestedExecs = 64;

// 0 if it is not known.
pid_t ParentOf(pid_t pid) {
  const auto process = ReadProcess(pid);
  return process ? process->parent : 0;
}

Descriptor OpenTerminal() {
  return Descriptor(::open("/dev/tty", O_RDWR | O_NOCTTY | O_CLOEXEC));
}

bool IsGone(pid_t group) { return ::kill(-group, 0) != 0 && errno == ESRCH; }

}  // namespace

pid_t TerminalGroup() { return OpenTerminal().get() >= 0 ? ::getpgrp() : 0; }

bool CanBorrowTerminal(pid_t group) {
  if (TerminalGroup() == 0) return false;
  for (int i = 0; i < kMostNestedExecs; ++i) {
    const pid_t watchdog = ParentOf(group);
    if (ReadProcFile(std::to_string(watchdog) + "/comm") !=
        std::string(kWatchdogName) + "\n") {
      return false;
    }
    group = ::getpgid(ParentOf(watchdog));
    if (IsForegroundJob(group)) return true;
  }
  return false;
}

Terminal::Terminal(pid_t owner)
    : owner_(owner), terminal_(owner != 0 ? OpenTerminal() : Descriptor()) {}

bool Terminal::Lend(pid_t group) {
  if (terminal_.get() < 0 || ::tcgetpgrp(terminal_.get()) != owner_) {
    return false;
  }
  ::tcgetattr(terminal_.get(), &before_);
  if (::tcsetpgrp(terminal_.get(), group) != 0) return false;
  lent_to_ = group;
  return true;
}

void Terminal::TakeBack(bool killed) {
  if (lent_to_ == 0) return;
  // The command may have given the terminal to another group. If that is alive,
  // such as a shell, it keeps it.
  const pid_t now = ::tcgetpgrp(terminal_.get());
  if (now == lent_to_ || IsGone(now)) {
    ::tcsetpgrp(terminal_.get(), owner_);
    // Without waiting for output, which Ctrl-S can hold back for ever: the
    // watchdog has a deadline to keep.
    if (killed) ::tcsetattr(terminal_.get(), TCSANOW, &before_);
  }
  lent_to_ = 0;
}

}  // namespace tenure::os
