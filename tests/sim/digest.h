// A seed gives the same output on every compiler and machine. Otherwise the
// seed would not reproduce a failure.
#ifndef TENURE_TESTS_SIM_DIGEST_H_
#define TENURE_TESTS_SIM_DIGEST_H_

#include <chrono>
#include <cstdint>
#include <string>

#include "sidecar/support/base/instant.h"

namespace tenure::sim {

// One line "SEED DIGEST" for each of the first runs. The defaults are those of
// digests.txt.
std::string Digests(std::uint64_t runs = 32,
                    Duration length = std::chrono::minutes(5));

}  // namespace tenure::sim

#endif  // TENURE_TESTS_SIM_DIGEST_H_
