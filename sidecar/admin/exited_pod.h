// Whether the kubelet has confirmed that a holder's processes are gone.
//
// Thread safety: pure function.
#ifndef TENURE_ADMIN_EXITED_POD_H_
#define TENURE_ADMIN_EXITED_POD_H_

#include <string_view>

namespace tenure::admin {

// True only if `pod`, a Pod as JSON, is the pod of `identity`, can never run
// again, and has reported the exit of every container. A missing pod proves
// nothing: after a forced deletion, its processes may still be running.
bool PodHasExited(std::string_view pod, std::string_view identity);

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_EXITED_POD_H_
