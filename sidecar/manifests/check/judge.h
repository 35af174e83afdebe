// Turns the facts about a cluster into the results of `tenure check`.
//
// Thread safety: pure function.
// Invariants: a check with a missing fact never passes, and every finding has a
// remedy.
#ifndef TENURE_CHECK_JUDGE_H_
#define TENURE_CHECK_JUDGE_H_

#include "sidecar/manifests/check/facts.h"
#include "sidecar/manifests/check/report.h"

namespace tenure::check {

Report Judge(const Facts& facts);

}  // namespace tenure::check

#endif  // TENURE_CHECK_JUDGE_H_
