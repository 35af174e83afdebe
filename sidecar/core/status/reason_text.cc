#include "sidecar/core/status/reason_text.h"

namespace tenure::status {

const char* WhyUncertain(std::string_view reason) {
  if (reason == "renewBy") {
    return "the API server has not confirmed a renewal in time";
  }
  if (reason == "clock") {
    return "the machine seems to have been paused since the last renewal";
  }
  if (reason == "unsettled") {
    return "the API server has not yet shown who holds the lease";
  }
  return "";
}

const char* WhyTermEnded(std::string_view reason) {
  if (reason == "expired") return "no renewal was acknowledged in time";
  if (reason == "clock") return "it expired while the machine was paused";
  if (reason == "conflict") return "another pod has taken it";
  if (reason == "emptied") return "somebody removed the holder from the Lease";
  if (reason == "deleted" || reason == "recreated") {
    return "the Lease was deleted";
  }
  if (reason == "generation") {
    return "the Lease has a higher generation than this pod's";
  }
  if (reason == "copied") return "a copy of this sidecar has renewed it";
  if (reason == "floor") {
    return "a generation as high as this one was already in use; this pod "
           "takes the lease again above it";
  }
  if (reason == "wanted") {
    return "this pod's application no longer uses the lease, so other pods may "
           "take it";
  }
  if (reason == "released") {
    return "the pod is stopping, or the release was requested";
  }
  return "";
}

}  // namespace tenure::status
