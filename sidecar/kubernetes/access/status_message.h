// What the API server says when it does not do what it was asked for.
//
// Thread safety: pure functions.
#ifndef TENURE_ACCESS_STATUS_MESSAGE_H_
#define TENURE_ACCESS_STATUS_MESSAGE_H_

#include <string>
#include <string_view>

namespace tenure::access {

// The `message` (and reason) of a metav1.Status body in one line, or a short
// excerpt of whatever else it is.
std::string StatusMessage(std::string_view body);

// Whether a body is a metav1.Status with the reason NotFound: an API server's
// own word, not a page of something in its place.
bool SaysNotFound(std::string_view body);

}  // namespace tenure::access

#endif  // TENURE_ACCESS_STATUS_MESSAGE_H_
