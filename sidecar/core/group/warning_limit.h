// WarningLimit: lets a recurring warning into the log once a minute.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_WARNING_LIMIT_H_
#define TENURE_GROUP_WARNING_LIMIT_H_

#include <chrono>

#include "sidecar/core/group/agenda.h"

namespace tenure::group {

class WarningLimit {
 public:
  bool Allows(Time now) {
    if (now < next_) return false;
    next_ = now + std::chrono::minutes(1);
    return true;
  }

 private:
  Time next_{0};
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_WARNING_LIMIT_H_
