// Hazard: something in a pod that injection accepts and warns of.
//
// Thread safety: a value.
#ifndef TENURE_WORKLOAD_HAZARD_H_
#define TENURE_WORKLOAD_HAZARD_H_

#include <string>

namespace tenure::workload {

struct Hazard {
  bool certain = false;  // the guarded command itself runs without the lease
  std::string field;     // its path within the pod, or within its Job
  std::string problem;
  std::string remedy;
};

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_HAZARD_H_
