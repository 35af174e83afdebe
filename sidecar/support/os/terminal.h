// Terminal: the terminal of `tenure exec`, lent to the command when it asks
// there, as a shell does it for a job in the foreground.
//
// The command is a job in the background. The kernel stops it when it reads
// from the terminal or changes its settings, as to ask for a password; then it
// gets the terminal. Until then Ctrl-C goes to `tenure exec`, which passes it
// on and so knows of it.
//
// Thread safety: one thread of a process in which SIGTTOU is blocked.
#ifndef TENURE_OS_TERMINAL_H_
#define TENURE_OS_TERMINAL_H_

#include <sys/types.h>
#include <termios.h>

#include "sidecar/support/os/descriptor.h"

namespace tenure::os {

// The name of the process that lends the terminal.
inline constexpr char kWatchdogName[] = "tenure-watchdog";

// Our process group if this process has a terminal, else 0.
pid_t TerminalGroup();

// Whether `group` is the command of a `tenure exec` that can lend it the
// terminal: one in the foreground, or itself such a command.
bool CanBorrowTerminal(pid_t group);

class Terminal {
 public:
  // `owner` as TerminalGroup said it; 0: there is nothing to lend.
  explicit Terminal(pid_t owner);

  // False if the owner does not have it either: it is in the background.
  bool Lend(pid_t group);
  bool lent() const { return lent_to_ != 0; }
  // Takes the terminal back. Restores its settings if the command was `killed`.
  void TakeBack(bool killed);

 private:
  const pid_t owner_;
  Descriptor terminal_;
  termios before_{};
  pid_t lent_to_ = 0;
};

}  // namespace tenure::os

#endif  // TENURE_OS_TERMINAL_H_
