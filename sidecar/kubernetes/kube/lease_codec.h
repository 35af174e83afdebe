// Lease JSON to LeaseRecord and back.
//
// Thread safety: pure functions.
#ifndef TENURE_KUBE_LEASE_CODEC_H_
#define TENURE_KUBE_LEASE_CODEC_H_

#include <string>
#include <string_view>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/authority/output.h"
#include "sidecar/support/base/error.h"

namespace tenure::kube {

// Never fails: what cannot be decoded comes back with `unreadable` set (and
// uid, resourceVersion and document where they could be read), S9 and S12.
// Limits: 1 MiB, depth 64.
LeaseRecord DecodeLease(std::string_view json);

// `lease` with null in place of its managedFields, which are half of it and
// never used. It does not parse the text.
std::string WithoutManagedFields(std::string_view lease);

// The object to PUT: `write`'s own fields merged into its document, everything
// else kept (S11), managedFields left out. `group`: it is a member's Lease.
std::string EncodeLease(const std::string& name_space, const std::string& name,
                        const LeaseWrite& write, const std::string& group = "");

}  // namespace tenure::kube

#endif  // TENURE_KUBE_LEASE_CODEC_H_
