// SkipPipe: with several locks, each is held by one exec of a chain. An inner
// one that gives up without running the command may exit with 0, so it reports
// that to the one around it through a pipe.
//
// Thread safety: one thread at a time.
// Invariants: the user's command inherits no end of a pipe.
#ifndef TENURE_EXEC_GROUP_SKIP_PIPE_H_
#define TENURE_EXEC_GROUP_SKIP_PIPE_H_

#include <string>

#include "sidecar/exec/process/command.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::exec {

inline constexpr char kSkipPipeVariable[] = "TENURE_LOCK_PIPE";

class SkipPipe {
 public:
  // `outer` is the value of kSkipPipeVariable. `nests`: our command is the next
  // exec of the chain.
  SkipPipe(const std::string& outer, bool nests);

  void PassTo(Command* command) const;
  bool InnerSkipped() const;
  void TellOuter() const;

 private:
  os::Descriptor outer_;
  os::Descriptor read_end_;
  os::Descriptor write_end_;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_GROUP_SKIP_PIPE_H_
