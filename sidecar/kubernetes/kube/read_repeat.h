// A proxy can swallow a request, and a slow API server needs a long timeout. So
// a read with such a timeout stays open, and is also repeated beside itself.
#ifndef TENURE_KUBE_READ_REPEAT_H_
#define TENURE_KUBE_READ_REPEAT_H_

#include <chrono>

#include "sidecar/support/base/instant.h"

namespace tenure::kube {

inline constexpr Duration kRepeatReadEvery = std::chrono::seconds(2);

constexpr bool ReadIsRepeated(Duration limit) {
  return limit > kRepeatReadEvery / 2 * 3;
}

}  // namespace tenure::kube

#endif  // TENURE_KUBE_READ_REPEAT_H_
