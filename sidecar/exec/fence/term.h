// Term: one holder's time with a lease, a lock or a shard.
//
// Thread safety: a value.
#ifndef TENURE_FENCE_TERM_H_
#define TENURE_FENCE_TERM_H_

#include <string>

namespace tenure::fence {

struct Term {
  std::string lease;
  std::string generation;  // decimal
  std::string holder;
  // NOLINTNEXTLINE(readability-redundant-member-init): it may be omitted
  std::string name_space{};  // may be empty
};

}  // namespace tenure::fence

#endif  // TENURE_FENCE_TERM_H_
