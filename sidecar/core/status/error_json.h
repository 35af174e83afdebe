// {"error": "why"}: how the sidecar says no.
//
// Thread safety: pure functions.
#ifndef TENURE_STATUS_ERROR_JSON_H_
#define TENURE_STATUS_ERROR_JSON_H_

#include <string>
#include <string_view>

namespace tenure::status {

std::string ErrorJson(std::string_view text, std::string_view reason = {});

// The text in it; of anything else, the first line.
std::string ReadError(std::string_view body);

// The control socket gives this reason if a request is about a lease, and the
// sidecar has only a group.
inline constexpr char kOnlyGroupReason[] = "onlyGroup";

// Returns whether `body` is that error.
bool SidecarHasOnlyGroup(std::string_view body);

}  // namespace tenure::status

#endif  // TENURE_STATUS_ERROR_JSON_H_
