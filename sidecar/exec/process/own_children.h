// OwnChildren: the children of this process. Until they are reaped, no other
// process can get their numbers, so they can be signalled without a check.
//
// Thread safety: the one thread of a process that has no other, which alone
// reaps.
#ifndef TENURE_EXEC_PROCESS_OWN_CHILDREN_H_
#define TENURE_EXEC_PROCESS_OWN_CHILDREN_H_

#include <sys/types.h>

#include <cstddef>
#include <functional>
#include <optional>

#include "sidecar/exec/process/descendants.h"
#include "sidecar/support/base/deadline.h"

namespace tenure::exec {

// Sends SIGKILL to all children except `spared`, and repeats as long as new
// ones appear. This catches programs that fork and end all the time: a search
// of all processes is too slow for them, but their orphans become our children.
// Does nothing if the kernel does not list children.
void KillOwnChildren(const Spared& spared);

// Kills everything below this process, in rounds, until it has no child left.
// Listed children are killed quickly, and their orphans become our children.
// Now and then a search of all processes also finds what is below a process
// that does not die; it can take seconds on a busy machine.
class KillRounds {
 public:
  // Returns how many the search of all processes found; nothing if there was
  // none in this round.
  std::optional<std::size_t> Kill(const Spared& spared);

 private:
  std::optional<Deadline> full_look_at_;
};

// How many dead children to reap before looking at the clock, signals and
// orders again: a program that forks all the time leaves more without end.
inline constexpr int kReapsInATurn = 64;
// More while killing, because dead children make the search for living ones
// slower.
inline constexpr int kReapsWhileKilling = 1 << 16;

// Reaps the dead, `most` at the most, and gives each with its status to `take`.
// Returns how many; nothing once there is no child at all.
std::optional<int> ReapChildren(
    int most, const std::function<void(pid_t pid, int status)>& take);

enum class Left {
  kNothing,  // the kernel says so
  kSomething,
  kUnknown,  // somebody is spared, and the kernel does not list children
};

// Whether there is a child that is not in `spared`.
Left OwnChildrenLeft(const Spared& spared);

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_OWN_CHILDREN_H_
