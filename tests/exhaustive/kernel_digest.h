// KernelDigest: reads the state of a kernel into a StateHash.
//
// Two kernels with equal digests answer every sequence of moves alike, up to
// names, random bits and a shift of time and revisions; fingerprint_test.cc
// checks that. The source names each field, so a new one breaks the build until
// it is added.
//
// Thread safety: pure functions.
#ifndef TENURE_TESTS_EXHAUSTIVE_KERNEL_DIGEST_H_
#define TENURE_TESTS_EXHAUSTIVE_KERNEL_DIGEST_H_

#include <string>

#include "sidecar/core/authority/kernel/lease_kernel.h"
#include "tests/exhaustive/state_hash.h"

namespace tenure {

class KernelDigest {
 public:
  static void Add(const LeaseKernel& kernel, const Moment& now,
                  exhaustive::StateHash* hash);
  // Call this last. It adds which of the names in use are the kernel's own
  // nonces.
  static void AddOwnNonces(const LeaseKernel& kernel,
                           exhaustive::StateHash* hash);
  static void AddRecord(const LeaseRecord& record, exhaustive::StateHash* hash);
  static void AddSilence(const std::string& note, const LeaseRecord& record,
                         exhaustive::StateHash* hash);

 private:
  static void AddObservation(const Observation& seen, const Moment& now,
                             exhaustive::StateHash* hash);
};

}  // namespace tenure

#endif  // TENURE_TESTS_EXHAUSTIVE_KERNEL_DIGEST_H_
