// The checks of an account fence that are the same for every kind of database.
//
// Thread safety: functions without state.
#ifndef TENURE_FENCE_ACCOUNT_CHECKS_H_
#define TENURE_FENCE_ACCOUNT_CHECKS_H_

#include <string>
#include <vector>

#include "sidecar/exec/fence/fence_report.h"
#include "sidecar/exec/fence/tested_store.h"
#include "sidecar/support/base/error.h"

namespace tenure::fence {

// `problems` judges the checks in `names`. REQUIRES: each row has a check's
// name or "note", a problem and a remedy. The word "warning" may follow.
void CheckProblems(const std::vector<std::string>& names,
                   const Result<Rows>& problems, FenceReport* report);

// Each value of the standing account must be the term's too.
// REQUIRES: each row has a check's name, a property and its value.
void CompareSessions(const Rows& standing, const Rows& term,
                     const std::string& remedy, FenceReport* report);

// `target`: what the standing account can write without a term, or "".
// `urls`: the variables that give the job that account.
void CheckStandingAccount(const Result<std::string>& target,
                          const std::vector<std::string>& urls,
                          FenceReport* report);

// A connection string with another user than the term's may reach this database
// by any address. `marks`: parts of a URL's scheme, or keywords with their "=".
void CheckOtherUsers(const config::Environment& term,
                     const std::vector<std::string>& marks,
                     FenceReport* report);

}  // namespace tenure::fence

#endif  // TENURE_FENCE_ACCOUNT_CHECKS_H_
