#include "sidecar/kubernetes/access/certificate_name.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <cstddef>

#include "sidecar/support/base/text.h"

namespace tenure::access {
namespace {

constexpr std::size_t kLongestName = 253;

bool IsName(std::string_view name) {
  return !name.empty() && name.size() <= kLongestName &&
         std::all_of(name.begin(), name.end(), IsNameCharacter) &&
         !name.starts_with('.') && !name.ends_with('.') &&
         name.find("..") == std::string_view::npos;
}

}  // namespace

bool IsIpLiteral(const std::string& text) {
  in6_addr address{};
  // It would read up to an embedded zero only.
  return text.find('\0') == std::string::npos &&
         (::inet_pton(AF_INET, text.c_str(), &address) == 1 ||
          ::inet_pton(AF_INET6, text.c_str(), &address) == 1);
}

Result<std::string> CertificateName(std::string_view name,
                                    const std::string& where) {
  std::string plain(name);
  if (IsIpLiteral(plain)) return plain;
  if (plain.ends_with('.')) plain.pop_back();
  if (IsName(plain)) return plain;
  return Fail(ErrorCode::kInvalidArgument,
              where +
                  ": expected the DNS name or address that the API server's "
                  "certificate bears, found \"" +
                  OneLine(name, 80) + "\"; correct it");
}

}  // namespace tenure::access
