// Lists the Leases of groups on the API server, for subcommands.
//
// Thread safety: the thread that owns the client.
#ifndef TENURE_ADMIN_GROUP_LISTING_H_
#define TENURE_ADMIN_GROUP_LISTING_H_

#include <string>
#include <string_view>
#include <vector>

#include "sidecar/config/flag_parser.h"
#include "sidecar/core/group/api.h"
#include "sidecar/kubernetes/kube/api_client.h"
#include "sidecar/support/base/error.h"

namespace tenure::admin {

// Follows the message that nothing was found.
inline constexpr char kEmbeddedNotListed[] =
    "--embedded lists a local sidecar that has that flag";

struct ListedGroup {
  std::string name_space;
  std::string name;
  std::vector<group::Object> leases;
};

// Whether a Lease with a group's label is the record of a scheduled job.
bool IsJobLease(std::string_view name);

// The value of --group; "" without the flag. Errors: kInvalidArgument.
Result<std::string> ReadGroupFlag(const config::ParsedFlags& flags);

// Groups the Leases that have `label` by its value, which is a group's name. An
// empty `name_space` or `group` means all. Errors: kForbidden, kUnavailable.
Result<std::vector<ListedGroup>> ListGroups(const std::string& label,
                                            const std::string& name_space,
                                            const std::string& group,
                                            kube::ApiClient* api);

// One note for each ResourceQuota that admits no further Lease. Without the
// permission to list quotas, there are none.
std::vector<std::string> FullQuotaNotes(const std::string& name_space,
                                        kube::ApiClient* api);

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_GROUP_LISTING_H_
