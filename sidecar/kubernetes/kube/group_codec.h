// The Leases of a group, as JSON and back.
//
// Thread safety: pure functions.
#ifndef TENURE_KUBE_GROUP_CODEC_H_
#define TENURE_KUBE_GROUP_CODEC_H_

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/group/api.h"
#include "sidecar/support/base/error.h"

namespace tenure::kube {

inline constexpr char kGroupLabel[] = "tenure.dev/group";
// On the Leases of runs, which members do not watch.
inline constexpr char kRunsLabel[] = "tenure.dev/runs-of";

// `object[key]`, if it is a time.
std::optional<WallTime> TimeIn(const nlohmann::json& object, const char* key);

// 32 hex digits: the first half of the SHA-256 of `text`.
std::string GroupHash(std::string_view text);

// Never fails: what cannot be decoded has `unreadable` set.
group::Object DecodeGroupObject(std::string_view json);
// Only the resource version and the document, which is all that a watch needs.
LeaseRecord UndecodedLease(std::string_view json);

// One page of a list. Errors: kInvalidArgument.
Result<group::Found> DecodeGroupList(std::string_view json);

// Without a holder, `record` is a Lease of runs.
std::string EncodeRecord(const std::string& name_space,
                         const std::string& group, const group::Object& record);

// The stored document of `object`, with its `keep_until`, `ended`, `failing`
// and `runs`. The uid and the version in the document are preconditions.
std::string EncodeUpdate(const group::Object& object);

// DeleteOptions with the preconditions that `object` has.
std::string EncodeDeletion(const group::Object& object);

}  // namespace tenure::kube

#endif  // TENURE_KUBE_GROUP_CODEC_H_
