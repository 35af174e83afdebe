// Which keys the monitor may name. Anyone can read its port, and a key may
// contain personal data, as "mail:ada@example.org" does.
//
// Thread safety: values and pure functions.
#ifndef TENURE_ADMIN_RUNS_PUBLIC_KEYS_H_
#define TENURE_ADMIN_RUNS_PUBLIC_KEYS_H_

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/admin/runs/job_summary.h"

namespace tenure::admin {

// The keys that the user has exempted, as NAMESPACE/GROUP/KEY.
using ShownKeys = std::set<std::string>;

// "mail:*" for "mail:ada@example.org". A prefix consists of letters, '-' and
// '_', and ends at the first ':'. A key without one gives "*".
std::string KeyPattern(std::string_view key);

// Renames the rows of keys that are not `shown` to their patterns. Rows with
// the same pattern become one, with the most urgent state, in the first's
// place.
void HideKeys(const ShownKeys& shown, std::vector<JobSummary>* jobs);

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_PUBLIC_KEYS_H_
