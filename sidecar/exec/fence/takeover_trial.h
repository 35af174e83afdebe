// TakeoverTrial: keeps the connections of one term, as a frozen holder would,
// and tries them after the next term has begun.
//
// Thread safety: one thread. Calls block, and leave no other thread running.
#ifndef TENURE_FENCE_TAKEOVER_TRIAL_H_
#define TENURE_FENCE_TAKEOVER_TRIAL_H_

#include <string>
#include <vector>

#include "sidecar/config/load_settings.h"
#include "sidecar/exec/fence/fence_report.h"
#include "sidecar/exec/fence/program_trial.h"
#include "sidecar/exec/fence/tested_store.h"
#include "sidecar/support/base/error.h"

namespace tenure::fence {

class TakeoverTrial {
 public:
  TakeoverTrial(TestedStore* store, ProgramTrial* program, FenceReport* report)
      : store_(*store), program_(*program), report_(*report) {}

  // `term`: the variables that exec gives a launcher, while it holds the term.
  // False if the trial cannot go on; the report then says why.
  bool RunFirstTerm(config::Environment term);
  // REQUIRES: RunFirstTerm returned true.
  void RunSecondTerm(config::Environment term);

  // Reports that the takeover proves nothing.
  void GiveUp(const std::string& detail, const std::string& remedy);

 private:
  Result<void> Begin(config::Environment* term);
  Result<Session> ConnectAndWrite(const config::Environment& term);
  Result<void> PrepareOldSessions();
  void TryOldSessions();
  void TryOldLogins();

  TestedStore& store_;
  ProgramTrial& program_;
  FenceReport& report_;
  config::Environment old_term_;
  std::vector<std::string> writes_;
  std::vector<Session> old_sessions_;
};

}  // namespace tenure::fence

#endif  // TENURE_FENCE_TAKEOVER_TRIAL_H_
