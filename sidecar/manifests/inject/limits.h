// The limits of `tenure inject`. Below them, time and memory grow linearly with
// the input. docs/reference/annotations.md lists them.
#ifndef TENURE_INJECT_LIMITS_H_
#define TENURE_INJECT_LIMITS_H_

#include <cstddef>

namespace tenure::inject {

inline constexpr std::size_t kMaxInputBytes = std::size_t{16} << 20;
inline constexpr std::size_t kMaxObjects = 100'000;
inline constexpr std::size_t kMaxWorkloads = 5'000;  // that are injected
// Over a refused input. Each finds what the last one's remedies reveal.
inline constexpr int kMaxPasses = 12;

}  // namespace tenure::inject

#endif  // TENURE_INJECT_LIMITS_H_
