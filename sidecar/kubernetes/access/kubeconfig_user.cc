#include "sidecar/kubernetes/access/kubeconfig_user.h"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "sidecar/kubernetes/access/credential_text.h"
#include "sidecar/support/base/base64.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"
#include "sidecar/support/os/clock.h"

namespace tenure::access {
namespace {

// Between attempts to replace credentials that are still valid.
constexpr std::chrono::seconds kEarlyRefreshSpacing{5};
// A plugin that is killed in the middle of its work may lose its refresh token.
constexpr Duration kLeastPatience = std::chrono::seconds(2);
constexpr std::size_t kMaxImpersonationBytes = std::size_t{64} << 10;

std::unexpected<Error> BadUser(const KubeUser& user, const std::string& why) {
  return Fail(ErrorCode::kInvalidArgument, user.where + why);
}

Result<void> TakeImpersonation(const KubeUser& user, Headers* headers) {
  if (user.as.empty()) {
    if (user.as_uid.empty() && user.as_groups.empty() &&
        user.as_extra.empty()) {
      return {};
    }
    return BadUser(user,
                   ".as: expected the user for as-uid, as-groups or "
                   "as-user-extra, found nothing; name one");
  }
  std::size_t bytes = 0;
  bool printable = true;
  const auto add = [&](const std::string& name, const std::string& value) {
    bytes += name.size() + value.size();
    if (bytes > kMaxImpersonationBytes) return;
    printable = printable && OneLine(value, value.size()) == value;
    headers->emplace_back(name, value);
  };
  add("Impersonate-User", user.as);
  if (!user.as_uid.empty()) add("Impersonate-Uid", user.as_uid);
  for (const std::string& group : user.as_groups) {
    add("Impersonate-Group", group);
  }
  for (const auto& [key, values] : user.as_extra) {
    const std::string name = "Impersonate-Extra-" + PercentEncoded(key);
    for (const std::string& value : values) add(name, value);
  }
  if (printable && bytes <= kMaxImpersonationBytes) return {};
  return BadUser(
      user, std::string(": expected at most 64 KiB of printable text in as, "
                        "as-uid, as-groups and as-user-extra, found ") +
                (printable ? "more" : "a control character") +
                "; correct them");
}

Result<void> TakeCertificate(const KubeUser& user, LoadedAccess* loaded) {
  // kubectl ignores a key without a certificate.
  if (user.client_cert_data.empty() && user.client_cert_file.empty()) return {};
  ApiAccess& access = loaded->access;
  auto cert =
      DataOrFile(user.where, "client-certificate", user.client_cert_data,
                 user.client_cert_file, &loaded->files);
  if (!cert.has_value()) return std::unexpected(cert.error());
  auto key = DataOrFile(user.where, "client-key", user.client_key_data,
                        user.client_key_file, &loaded->files);
  if (!key.has_value()) return std::unexpected(key.error());
  if (cert->empty() != key->empty()) {
    return Fail(ErrorCode::kInvalidArgument,
                user.where +
                    ": expected client-certificate and client-key "
                    "together, found one of them; add the other");
  }
  access.client_cert_pem = *std::move(cert);
  access.client_key_pem = *std::move(key);
  return {};
}

Result<void> TakeToken(const KubeUser& user, LoadedAccess* loaded) {
  std::string where = user.where + ".token";
  std::string text = user.token;
  if (!user.token_file.empty()) {  // wins, because it can be renewed
    where = user.where + ".tokenFile";
    loaded->files.push_back(user.token_file);
    auto read = ReadCredentialFile(user.token_file);
    if (!read.has_value() && user.token.empty()) {
      return Fail(read.error().code, where + ": " + read.error().message +
                                         "; correct the path or the file");
    }
    if (read.has_value() && !Trimmed(*read).empty()) text = *std::move(read);
  }
  auto token = CleanToken(text, where);
  if (!token.has_value()) return std::unexpected(token.error());
  loaded->access.bearer_token = *std::move(token);
  return {};
}

// False also if the token is not a JWT: the server will judge it.
bool JwtHasExpired(std::string_view token) {
  TakeUntil(&token, ".");
  std::string payload(TakeUntil(&token, "."));
  std::ranges::replace(payload, '-', '+');
  std::ranges::replace(payload, '_', '/');
  while (payload.size() % 4 != 0) payload += '=';
  const nlohmann::json claims =
      http::JsonOrNull(DecodeBase64(payload, "").value_or(""));
  const nlohmann::json& expiry = http::Member(claims, "exp");
  return expiry.is_number() &&
         std::chrono::duration<double>(expiry.get<double>()) <=
             os::ReadClocks().wall.since_epoch;
}

// Using the refresh token may invalidate it for kubectl, so that is left to
// kubectl, which writes the new id-token to the kubeconfig.
Result<void> TakeIdToken(const KubeUser& user, ApiAccess* access) {
  if (user.id_token.empty() || JwtHasExpired(user.id_token)) {
    return BadUser(user,
                   ".auth-provider: the oidc id-token is missing or has "
                   "expired, and refresh-token is not supported; run `kubectl "
                   "auth whoami` to refresh it, or use an exec plugin");
  }
  auto token =
      CleanToken(user.id_token, user.where + ".auth-provider.config.id-token");
  if (!token) return std::unexpected(token.error());
  access->bearer_token = *std::move(token);
  return {};
}

bool HasExpired(const ExecCredential& answer) {
  return answer.expires &&
         os::ReadClocks().wall.since_epoch >= answer.expires->since_epoch;
}

bool NeedsRefresh(const ExecCredential& answer, const Instant& obtained) {
  if (!answer.expires) return false;
  if (HasExpired(answer)) return true;
  const Moment now = os::ReadClocks();
  const auto expiry = answer.expires->since_epoch;
  return now.wall.since_epoch + kCredentialMargin >= expiry &&
         ShortestElapsed(obtained, now.instant) >= kEarlyRefreshSpacing;
}

}  // namespace

Result<void> UserCredentials::Take(const KubeUser& user,
                                   const KubeCluster& cluster, bool renew,
                                   LoadedAccess* loaded) {
  rejected_ = false;
  if (renew) cached_.reset();
  const bool has_token = !user.token.empty() || !user.token_file.empty();
  if (has_token && (!user.username.empty() || !user.password.empty())) {
    return BadUser(
        user,
        ": expected a token or username and password, found both; remove one");
  }
  if (user.auth_provider && user.exec) {
    return BadUser(user,
                   ": expected auth-provider or exec, found both; remove one");
  }
  if (user.auth_provider && *user.auth_provider != "oidc") {
    return BadUser(user, ": expected oidc, found auth-provider \"" +
                             OneLine(*user.auth_provider, 40) +
                             "\", which kubectl no longer supports either; use "
                             "the vendor's exec plugin");
  }
  ApiAccess& access = loaded->access;
  Result<void> done = TakeImpersonation(user, &access.impersonation);
  if (done) done = TakeCertificate(user, loaded);
  if (!done) return done;
  if (has_token) return TakeToken(user, loaded);
  if (!user.username.empty()) {
    if (!access.tls) return {};
    access.basic_authorization =
        "Basic " + EncodeBase64(user.username + ":" + user.password);
    return {};
  }
  if (user.auth_provider && access.tls) return TakeIdToken(user, &access);
  // kubectl runs a plugin only if the entry has no other credentials.
  if (!user.exec || !access.client_cert_pem.empty()) return {};
  return TakeExec(*user.exec, cluster, loaded);
}

Result<void> UserCredentials::TakeExec(const KubeExec& exec,
                                       const KubeCluster& cluster,
                                       LoadedAccess* loaded) {
  if (!cached_ || cached_->exec != exec || cached_->cluster != cluster ||
      NeedsRefresh(cached_->answer, cached_->ended)) {
    if (auto run = RunPlugin(exec, cluster, loaded->access.ca_pem); !run)
      return run;
  }
  const ExecCredential& answer = cached_->answer;
  loaded->access.bearer_token = answer.token;
  loaded->access.client_cert_pem = answer.client_cert_pem;
  loaded->access.client_key_pem = answer.client_key_pem;
  loaded->access.plugin = OneLine(exec.command, 80);
  loaded->expires = answer.expires;
  return {};
}

Result<void> UserCredentials::RunPlugin(const KubeExec& exec,
                                        const KubeCluster& cluster,
                                        const std::string& ca_pem) {
  const Instant began = os::ReadClocks().instant;
  // Only an early run is cut short, so the run after it has the full time.
  const bool early = cached_ && !HasExpired(cached_->answer);
  auto answer = RunCredentialPlugin(exec, cluster, ca_pem, console_, [&] {
    return early ? WhyToRestart(began) : "";
  });
  if (!answer) {
    if (terminal_withdrawn_) {
      answer.error().message +=
          ". With exec --direct only the first login can use the terminal: if "
          "the plugin needs another, log in from a second terminal";
    }
    return std::unexpected(answer.error());
  }
  const Instant ended = os::ReadClocks().instant;
  cached_ = PluginRun{exec, cluster, ended, LongestElapsed(began, ended),
                      *std::move(answer)};
  return {};
}

// A run counts as hung if it takes twice as long as the one before.
std::string UserCredentials::WhyToRestart(const Instant& began) const {
  if (!cached_ || (!rejected_ && !HasExpired(cached_->answer)) ||
      ShortestElapsed(began, os::ReadClocks().instant) <
          std::max(2 * cached_->took, kLeastPatience)) {
    return "";
  }
  return std::string(
             "the credential plugin had not answered when the old "
             "credentials ") +
         (rejected_ ? "were refused" : "expired") + "; restarting it";
}

void UserCredentials::EndFirstLoad() {
  if (!console_.first_load_only) return;
  terminal_withdrawn_ = console_.HasTerminal();
  console_ = {.show_errors = console_.show_errors};
}

}  // namespace tenure::access
