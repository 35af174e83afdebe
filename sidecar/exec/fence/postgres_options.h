// PGOPTIONS for a command that runs under leases. The setting tenure.term tells
// the triggers of `tenure fence postgres` which terms a connection belongs to.
//
// Thread safety: pure functions.
#ifndef TENURE_FENCE_POSTGRES_OPTIONS_H_
#define TENURE_FENCE_POSTGRES_OPTIONS_H_

#include <string>
#include <string_view>
#include <vector>

#include "sidecar/exec/fence/term.h"

namespace tenure::fence {

struct PostgresOptions {
  std::string options;  // the value of PGOPTIONS
  std::string terms;    // the value of tenure.term in it
};

// The arguments that the server reads from `options`: whitespace separates
// them, and a backslash escapes the next character.
std::vector<std::string> SplitPostgresOptions(std::string_view options);

// Adds `terms` to `inherited` options. Other settings are kept, and so are the
// inherited terms of other leases. Of two terms of one lease the later counts.
// Unless the user has set application_name, it names the generations, so that
// a successor can find sessions that hold locks but have not written yet.
PostgresOptions WithPostgresTerms(std::string_view inherited,
                                  const std::vector<Term>& terms);

}  // namespace tenure::fence

#endif  // TENURE_FENCE_POSTGRES_OPTIONS_H_
