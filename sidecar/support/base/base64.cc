#include "sidecar/support/base/base64.h"

#include <openssl/evp.h>

#include <cstddef>
#include <utility>

#include "sidecar/support/base/check.h"

namespace tenure {

std::string EncodeBase64(std::string_view bytes) {
  const std::size_t size = (bytes.size() + 2) / 3 * 4;
  CHECK(std::in_range<int>(size));
  std::string text(size, '\0');  // OpenSSL also writes the terminator
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                  reinterpret_cast<const unsigned char*>(bytes.data()),
                  static_cast<int>(bytes.size()));
  return text;
}

}  // namespace tenure
