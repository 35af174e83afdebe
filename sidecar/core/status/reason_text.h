// The keywords in a `reason` field, as sentences for an operator.
//
// Thread safety: pure functions.
#ifndef TENURE_STATUS_REASON_TEXT_H_
#define TENURE_STATUS_REASON_TEXT_H_

#include <string_view>

namespace tenure::status {

// Why a sidecar cannot tell whether it holds the lease; "" for other keywords.
const char* WhyUncertain(std::string_view reason);

// Why a term has ended; "" for other keywords.
const char* WhyTermEnded(std::string_view reason);

}  // namespace tenure::status

#endif  // TENURE_STATUS_REASON_TEXT_H_
