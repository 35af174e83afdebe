// LockList: the members, locks and shards of groups as `tenure locks` shows
// them.
//
// Thread safety: pure functions.
#ifndef TENURE_ADMIN_LOCK_LIST_H_
#define TENURE_ADMIN_LOCK_LIST_H_

#include <string>
#include <vector>

#include "sidecar/admin/group_listing.h"
#include "sidecar/support/base/instant.h"

namespace tenure::admin {

// A key that could be misread, or could steer a terminal, is a JSON string.
std::string KeyText(const std::string& key);

// A table of the members, and one of the locks and shards. Ages are counted
// from the members' clocks to `now`.
std::string LockTables(const std::vector<ListedGroup>& groups,
                       bool with_namespace, WallTime now);
// Findings about each group as a whole, one line each.
std::vector<std::string> GroupNotes(const std::vector<ListedGroup>& groups,
                                    bool with_namespace, WallTime now);
// {"groups": [...]}, in ASCII.
std::string LocksJson(const std::vector<ListedGroup>& groups, WallTime now);

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_LOCK_LIST_H_
