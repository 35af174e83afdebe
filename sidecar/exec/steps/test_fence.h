// `tenure exec --test-fence`. This process plays a stale holder, so it runs
// under no lease. For each of two terms a child runs an ordinary exec, whose
// launcher reports its variables and waits.
//
// Thread safety: the main thread of a process that has no other: it forks.
#ifndef TENURE_STEPS_TEST_FENCE_H_
#define TENURE_STEPS_TEST_FENCE_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/config/output_format.h"
#include "sidecar/support/base/instant.h"

namespace tenure::steps {

struct FenceTest {
  std::string store;  // postgres or mysql
  config::OutputFormat format = config::OutputFormat::kText;
  std::vector<std::string> skipped_checks;
  std::vector<std::string> command;  // of --test-command; may be empty
  // Of a sidecar that keeps its lease after a command; otherwise "".
  std::string control_socket;
  // Runs an exec whose launcher calls ReportTerm, and returns its exit code.
  // It waits at most `limit`, unless the user has set a timeout.
  std::function<int(std::optional<Duration> limit)> hold_term;
};

// Prints the checks. Returns 0 if none fails or is untested, the code of an
// exec that failed, or 1.
int RunFenceTest(const FenceTest& test);

// Writes this process's variables to stdout, and waits for the end of stdin.
int ReportTerm();

}  // namespace tenure::steps

#endif  // TENURE_STEPS_TEST_FENCE_H_
