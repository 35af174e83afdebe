// ProcessEntry: one process as its line in /proc shows it, what tells it from
// another that has the same number later, and its children.
//
// Thread safety: any thread; reads /proc.
#ifndef TENURE_OS_PROCESS_ENTRY_H_
#define TENURE_OS_PROCESS_ENTRY_H_

#include <sys/types.h>

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace tenure::os {

// Numbers are used again; a number and its start time are not.
struct ProcessName {
  pid_t pid = 0;
  std::uint64_t started = 0;  // ticks since boot

  friend auto operator<=>(const ProcessName&, const ProcessName&) = default;
};

struct ProcessEntry {
  ProcessName name;
  pid_t parent = 0;
  char state = 'X';  // as /proc has it
  int threads = 1;

  // A zombie runs nothing, unless only its first thread has ended.
  bool Alive() const { return (state != 'Z' && state != 'X') || threads > 1; }
};

// Nothing, and errno, if there is no such process or it cannot be read.
std::optional<ProcessEntry> ReadProcess(pid_t pid);

// The children of all threads of `parent` as the kernel lists them, without a
// look at every other process of the machine. A list that changes while it is
// read may lack some: it serves to be early, not to be sure. Nothing where
// /proc is another namespace's, where the kernel does not list children, or
// where there is no such process.
std::optional<std::vector<pid_t>> ListedChildren(pid_t parent);

// Lineage: confirms that a process is below the root, just before it is
// signalled. While /proc is searched, a parent may die and another program may
// get its number; that program's children must not be signalled.
//
// Thread safety: one thread at a time.
class Lineage {
 public:
  using Read = std::function<std::optional<ProcessEntry>(pid_t)>;

  // REQUIRES: `root` is this process or an unreaped child of it, so that its
  // number stays its own.
  explicit Lineage(pid_t root, Read read = &ReadProcess)
      : root_(root), read_(std::move(read)) {}

  // Whether `process` is still the same, and its parent is the root or was
  // confirmed before.
  bool Confirm(const ProcessName& process);

 private:
  const pid_t root_;
  const Read read_;
  std::map<pid_t, std::uint64_t> confirmed_;  // by number: when it started
};

}  // namespace tenure::os

#endif  // TENURE_OS_PROCESS_ENTRY_H_
