// EarlierRuns: the successes that no longer have a row in their Lease of runs,
// as the text of the annotation tenure.dev/earlier-runs.
//
// Each success is a digest of kDigestSize characters from the alphabet of
// base64url, and the newest comes first:
//
//   2  a hash of the key's prefix
//   4  a hash of the key
//   2  a hash of the id's prefix
//   4  a hash of the id
//   4  a hash of the id and the key
//   6  the end of the run, in seconds since 1970
//
// A run is recognized by the first five parts. The prefixes only choose the
// success that a full Lease forgets (run_eviction.h).
//
// Thread safety: pure functions.
#ifndef TENURE_GROUP_EARLIER_RUNS_H_
#define TENURE_GROUP_EARLIER_RUNS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/support/base/instant.h"

namespace tenure::group {

// The lengths of the beginnings of a digest that identify these.
inline constexpr std::size_t kKeyPrefixSize = 2;
inline constexpr std::size_t kKeySize = 6;
inline constexpr std::size_t kJobSize = 8;  // a key and a prefix of ids
inline constexpr std::size_t kIdSize = 12;
inline constexpr std::size_t kRunSize = 16;
inline constexpr std::size_t kDigestSize = 22;

std::string DigestOf(std::string_view key, std::string_view id, WallTime ended);
WallTime EndOf(std::string_view digest);

// Whether `text` consists of whole digests. The other functions require that.
bool AreDigests(std::string_view text);
std::vector<std::string_view> SplitDigests(std::string_view text);

// These return when the run ended; nothing if `text` has no such run.
std::optional<WallTime> FindDigest(std::string_view text, std::string_view key,
                                   std::string_view id);
std::optional<WallTime> NewestOfKey(std::string_view text,
                                    std::string_view key);

// Whether `text` seems to have a run with this id under another key than `key`.
bool HasIdUnderOtherKey(std::string_view text, std::string_view key,
                        std::string_view id);

std::string WithoutDigest(std::string_view text, std::string_view key,
                          std::string_view id);

}  // namespace tenure::group

#endif  // TENURE_GROUP_EARLIER_RUNS_H_
