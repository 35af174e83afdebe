// The step of `tenure exec --fence postgres`: begins the terms of this exec and
// of those around it in the database, for both kinds of fence.
//
// Thread safety: the main thread of a process that has no other.
#ifndef TENURE_FENCE_BEGIN_POSTGRES_H_
#define TENURE_FENCE_BEGIN_POSTGRES_H_

#include <string>

#include "sidecar/config/load_settings.h"
#include "sidecar/support/base/error.h"

namespace tenure::fence {

struct PostgresStep {
  std::string name_space;    // of the lease; may be empty
  bool after_mysql = false;  // TENURE_DB_USER is MySQL's account
  bool in_test = false;      // leaves the URLs to the test
};

// Changes `environment` into the command's. After an error, its PGOPTIONS names
// the terms, so that a command can begin them itself. Warnings go to stderr.
Result<void> BeginPostgresTerms(const PostgresStep& step,
                                config::Environment* environment);

// Fails with kNotFound or kInvalidArgument if no term of this key could begin.
// Other errors leave that open. It changes nothing in the database.
Result<void> CheckPostgresKey(const std::string& group, const std::string& key,
                              const config::Environment& environment);

}  // namespace tenure::fence

#endif  // TENURE_FENCE_BEGIN_POSTGRES_H_
