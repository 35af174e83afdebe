// Child: a process that a drill started.
//
// Thread safety: the main thread.
// Invariants: it dies with this process, and leads a process group of its own,
// so that a terminal's signals come to the drill alone.
#ifndef TENURE_LAB_DRILL_CHILD_H_
#define TENURE_LAB_DRILL_CHILD_H_

#include <sys/types.h>

#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "lab/drill/line_stream.h"

namespace tenure::drill {

// Ends the drill that is played: it comes to no verdict, and the text says why.
// An exception, because almost every step of a drill can end it.
struct DrillEnded : std::runtime_error {
  explicit DrillEnded(const std::string& why, bool too_late = false)
      : std::runtime_error(why), late(too_late) {}

  bool late;  // something did not happen in time
};

struct ChildOrder {
  std::vector<std::string> words;  // for tenure or tenure-lab: "run", ...
  // Beside our own environment without what configures Tenure.
  std::vector<std::pair<std::string, std::string>> environment;
  std::string log;  // file for its stderr
};

struct Child {
  pid_t pid = 0;  // 0: none
  LineStream out;
};

// Throws DrillEnded.
Child StartChild(const ChildOrder& order);

// The last line of a file, cut; "" if there is none.
std::string LastLine(const std::string& file);

// Kills every process below this one, until none is left, and reaps them.
void KillEverything();

}  // namespace tenure::drill

#endif  // TENURE_LAB_DRILL_CHILD_H_
