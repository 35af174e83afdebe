// The flags of `tenure exec` for the locks and shards of a group.
//
// Thread safety: pure functions.
#ifndef TENURE_CLI_GROUP_FLAGS_H_
#define TENURE_CLI_GROUP_FLAGS_H_

#include <string>
#include <vector>

#include "sidecar/base/error.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/load_settings.h"

namespace tenure::cli {

std::vector<config::FlagSpec> GroupFlags();

// What the command runs under. Neither: a lease.
struct GroupWork {
  std::vector<std::string> locks;  // sorted
  int shards = 0;

  bool any() const { return !locks.empty() || shards != 0; }
};

// Errors: a bad key or count, or a flag that does not work with them.
Result<GroupWork> ReadGroupWork(const config::ParsedFlags& flags);

// The keys that enclosing execs hold, the outermost first.
std::vector<std::string> EnclosingLocks(const config::Environment& environment);

// Whether one of them has --once.
bool InRunUnderLock(const config::Environment& environment);

}  // namespace tenure::cli

#endif  // TENURE_CLI_GROUP_FLAGS_H_
