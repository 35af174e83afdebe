// EncodeBase64 writes bytes in the standard, padded Base64 of RFC 4648.
//
// Thread safety: the function is pure.
#ifndef TENURE_BASE_BASE64_H_
#define TENURE_BASE_BASE64_H_

#include <string>
#include <string_view>

namespace tenure {

std::string EncodeBase64(std::string_view bytes);

}  // namespace tenure

#endif  // TENURE_BASE_BASE64_H_
