// The settings and limits of a group member.
#ifndef TENURE_GROUP_OPTIONS_H_
#define TENURE_GROUP_OPTIONS_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/support/base/instant.h"

namespace tenure::group {

inline constexpr std::size_t kMaxKeyBytes = 512;
inline constexpr std::size_t kMaxCallers = 1024;  // holding or waiting
inline constexpr std::size_t kMaxRecords = 10'000;
inline constexpr std::int32_t kMaxShards = 1024;
// The longest duration that flags and parameters accept.
inline constexpr Duration kMaxHold = std::chrono::days(366);

// 32 hex digits: the first half of the SHA-256 of a text.
using Hash = std::function<std::string(std::string_view)>;

// Validated by the caller.
struct Options {
  std::string group;
  std::string identity;
  Hash hash;
  Entropy entropy{};
  std::int32_t lease_duration_seconds = 15;
  std::int32_t drift_ppm = 10'000;
  std::int64_t generation_offset = 0;
  std::int64_t lock_rate = 100;  // creates a second; 0: no limit
  Duration rebalance_delay = std::chrono::seconds(30);
  Duration drain_timeout = std::chrono::seconds(20);  // of a shard
  Duration move_timeout = Duration::max();  // of one that moves for balance
  Duration keep_timeout = std::chrono::minutes(10);  // of lost shards
  std::int32_t max_shards = 0;                       // in this pod; 0: no limit
  std::string revision;  // of this pod; empty without trials
  // For the worker's exec. 0: it has no trials; none: the default.
  std::optional<Duration> trial_timeout;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_OPTIONS_H_
