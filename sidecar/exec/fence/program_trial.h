// ProgramTrial: runs the command of --test-command around a takeover, to see
// whether the user's own program is fenced.
//
// Thread safety: one thread. Calls block.
#ifndef TENURE_FENCE_PROGRAM_TRIAL_H_
#define TENURE_FENCE_PROGRAM_TRIAL_H_

#include <string>
#include <utility>
#include <vector>

#include "sidecar/config/load_settings.h"
#include "sidecar/exec/fence/fence_report.h"
#include "sidecar/support/base/error.h"

namespace tenure::fence {

class ProgramTrial {
 public:
  // Without words, nothing runs, and the check says so.
  explicit ProgramTrial(std::vector<std::string> words)
      : words_(std::move(words)) {}

  bool has_command() const { return !words_.empty(); }

  // The command gets exactly these variables. Its output goes to stderr.
  void RunBeforeTakeover(const config::Environment& old_term);
  void RunAfterTakeover(const config::Environment& old_term,
                        const config::Environment& new_term);

  // The check `program`.
  FenceCheck Check() const;

 private:
  std::vector<std::string> words_;
  bool taken_over_ = false;
  // The exit codes of the three runs.
  Result<int> before_;
  Result<int> stale_;
  Result<int> after_;
};

}  // namespace tenure::fence

#endif  // TENURE_FENCE_PROGRAM_TRIAL_H_
