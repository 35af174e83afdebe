// OutputDigest: a hash of everything that the cores of one world put out.
// Equal digests before and after a refactoring show that it changed nothing.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_SIM_OUTPUT_DIGEST_H_
#define TENURE_TESTS_SIM_OUTPUT_DIGEST_H_

#include <cstdint>
#include <optional>
#include <string_view>
#include <type_traits>
#include <vector>

#include "sidecar/core/authority/authority_snapshot.h"
#include "sidecar/core/authority/output.h"

namespace tenure::sim {

class OutputDigest {
 public:
  template <typename... Values>
  void Add(const Values&... values) {
    (One(values), ...);
  }
  std::uint64_t value() const { return value_; }

 private:
  void One(const Request& request);
  void One(const Transition& transition);
  void One(const ControlReply& reply);
  void One(const AuthoritySnapshot& snapshot);
  void One(const TermSnapshot& term);
  void One(const Warning& warning) { Add(warning.reason, warning.message); }
  void One(const Error& error) { Add(error.code, error.message); }
  void One(std::string_view text);
  void One(Duration time) { One(time.count()); }
  void One(WallTime time) { One(time.since_epoch.count()); }
  void One(const Instant& instant) { Add(instant.boot, instant.raw); }
  template <typename Value>
  void One(const std::optional<Value>& value) {
    One(value.has_value());
    if (value) One(*value);
  }
  template <typename Value>
  void One(const std::vector<Value>& values) {
    One(values.size());
    for (const Value& value : values) One(value);
  }
  template <typename Number>
    requires(std::is_integral_v<Number> || std::is_enum_v<Number>)
  void One(Number number) {
    value_ = (value_ ^ static_cast<std::uint64_t>(number)) * kOddMultiplier;
    value_ ^= value_ >> 32U;
  }

  static constexpr std::uint64_t kOddMultiplier = 0x9E3779B97F4A7C15ULL;
  std::uint64_t value_ = 1;
};

}  // namespace tenure::sim

#endif  // TENURE_TESTS_SIM_OUTPUT_DIGEST_H_
