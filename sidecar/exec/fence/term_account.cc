#include "sidecar/exec/fence/term_account.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <vector>

#include "sidecar/config/verb_flags.h"
#include "sidecar/support/base/base64.h"
#include "sidecar/support/base/check.h"
#include "sidecar/support/base/hex.h"
#include "sidecar/support/base/text.h"

namespace tenure::fence {
namespace {

void ReplaceName(const std::string& name, const std::string& value,
                 std::string* text) {
  for (const std::string& form :
       {"${" + name + "}", "$(" + name + ")", "$" + name, name}) {
    for (std::size_t at = text->find(form); at != std::string::npos;
         at = text->find(form, at + value.size())) {
      text->replace(at, form.size(), value);
    }
  }
}

using Digest = std::array<unsigned char, SHA256_DIGEST_LENGTH>;

// REQUIRES: key.data() is not null, which would mean no key.
template <typename Key>
Digest Hmac(const Key& key, std::string_view text) {
  const std::vector<unsigned char> data(text.begin(), text.end());
  Digest digest{};
  CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
             data.data(), data.size(), digest.data(), nullptr) != nullptr);
  return digest;
}

std::string BytesOf(const Digest& digest) {
  return {digest.begin(), digest.end()};
}

}  // namespace

std::string DerivedSecret(std::string_view password, std::string_view context) {
  return UpperHex(BytesOf(Hmac(std::string(password), context)));
}

std::string ScramVerifier(const std::string& secret) {
  constexpr int kIterations = 4096;  // both as in libpq
  constexpr int kSaltBytes = 16;
  const Digest salt = Hmac(secret, "salt");
  Digest salted{};
  CHECK(PKCS5_PBKDF2_HMAC(secret.data(), static_cast<int>(secret.size()),
                          salt.data(), kSaltBytes, kIterations, EVP_sha256(),
                          SHA256_DIGEST_LENGTH, salted.data()) == 1);
  const Digest client_key = Hmac(salted, "Client Key");
  Digest stored_key{};
  SHA256(client_key.data(), client_key.size(), stored_key.data());
  return "SCRAM-SHA-256$" + std::to_string(kIterations) + ":" +
         EncodeBase64(BytesOf(salt).substr(0, kSaltBytes)) + "$" +
         EncodeBase64(BytesOf(stored_key)) + ":" +
         EncodeBase64(BytesOf(Hmac(salted, "Server Key")));
}

bool RefersToAccount(const config::Environment& environment) {
  return std::ranges::any_of(environment, [](const auto& variable) {
    return variable.second.contains(kUserVariable) ||
           variable.second.contains(kPasswordVariable);
  });
}

void GiveAccount(const TermAccount& account, config::Environment* environment) {
  for (auto& [name, value] : *environment) {
    ReplaceName(kUserVariable, account.user, &value);
    ReplaceName(kPasswordVariable, account.password, &value);
  }
  (*environment)[kUserVariable] = account.user;
  (*environment)[kPasswordVariable] = account.password;
}

void WarnOfStandingWrites(const std::string& user, const std::string& target) {
  config::PrintProblem("warning: the standing account " + OneLine(user, 200) +
                       " can write " + OneLine(target, 200) +
                       " without a term; revoke that, or a stale holder can "
                       "use it");
}

std::vector<std::string> UrlsWithPassword(
    const config::Environment& environment, std::string_view password) {
  std::vector<std::string> names;
  if (password.empty()) return names;
  for (const auto& [name, value] : environment) {
    if (value.contains(":" + std::string(password) + "@") ||
        value.contains(":" + PercentEncoded(password) + "@")) {
      names.push_back(name);
    }
  }
  return names;
}

void WarnOfStandingPassword(const config::Environment& environment,
                            std::string_view password) {
  for (const std::string& name : UrlsWithPassword(environment, password)) {
    config::PrintProblem("warning: " + OneLine(name, 80) +
                         " has the standing account's password; unless it is "
                         "for a replica, write "
                         "TENURE_DB_USER:TENURE_DB_PASSWORD there");
  }
}

}  // namespace tenure::fence
