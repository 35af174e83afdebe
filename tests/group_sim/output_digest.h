// OutputDigest: a hash of everything that the members of a world put out:
// requests with their bodies, replies, log messages, metrics and deadlines. A
// change that keeps behaviour keeps every digest.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_GROUP_SIM_OUTPUT_DIGEST_H_
#define TENURE_TESTS_GROUP_SIM_OUTPUT_DIGEST_H_

#include <cstdint>

#include "sidecar/core/group/member.h"

namespace tenure::group_sim {

class OutputDigest {
 public:
  // Appends the value to the file that TENURE_GROUP_DIGESTS names, if it is
  // set.
  ~OutputDigest();

  // `member` has just returned `output`.
  void AddStep(const group::Member& member, const group::Output& output);
  std::uint64_t value() const { return value_; }

 private:
  std::uint64_t value_ = 0;
};

}  // namespace tenure::group_sim

#endif  // TENURE_TESTS_GROUP_SIM_OUTPUT_DIGEST_H_
