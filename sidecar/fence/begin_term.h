// The step of `tenure exec --fence postgres`: begins the terms of this exec and
// of those around it in the database, before the command starts.
//
// Thread safety: the main thread of a process that has no other.
#ifndef TENURE_FENCE_BEGIN_TERM_H_
#define TENURE_FENCE_BEGIN_TERM_H_

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/config/load_settings.h"

namespace tenure::fence {

using Variables = std::vector<std::pair<std::string, std::string>>;

struct StepResult {
  int code = 0;
  bool stopped = false;  // by a signal to this process
};
// Runs a program with additional variables, and waits for it.
using RunStep = std::function<StepResult(const std::vector<std::string>& words,
                                         const Variables& variables)>;

// Returns an exit code; unless it is 0, the command must not start. Appends the
// variables that the command needs. `has_hook`: --on-acquire may begin the
// term.
int BeginPostgresTerms(const config::Environment& environment, bool has_hook,
                       const RunStep& run, Variables* variables);

}  // namespace tenure::fence

#endif  // TENURE_FENCE_BEGIN_TERM_H_
