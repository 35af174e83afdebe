#include "sidecar/fence/postgres_account.h"

#include <algorithm>
#include <utility>

#include "sidecar/base/text.h"
#include "sidecar/fence/postgres_sql.h"

namespace tenure::fence {
namespace {

Result<std::string> CallFunction(PostgresConnection* server,
                                 const std::string& name,
                                 std::vector<std::string> arguments) {
  std::ranges::transform(arguments, arguments.begin(), PostgresLiteral);
  return server->Run("SELECT tenure_account." + name + "(" + Joined(arguments) +
                     ")");
}

// Sets the account's password, which the server never sees.
Result<void> OpenAccount(const Term& term, const std::string& name_space,
                         PostgresConnection* server, TermAccount* account) {
  const auto salt =
      CallFunction(server, "raise_generation",
                   {term.lease, term.generation, term.holder, name_space});
  if (!salt) return std::unexpected(salt.error());
  account->password = DerivedSecret(server->password(), *salt);
  const auto verifier = server->ScramVerifier(*account);
  if (!verifier) return std::unexpected(verifier.error());
  const auto opened = CallFunction(server, "open_account",
                                   {term.lease, term.generation, *verifier});
  if (!opened) return std::unexpected(opened.error());
  const std::string target =
      CallFunction(server, "unfenced_write", {term.lease}).value_or("");
  if (!target.empty()) WarnOfStandingWrites(server->user(), target);
  return {};
}

}  // namespace

bool HasAccountFences(PostgresConnection* server) {
  return !server->Run("SELECT to_regnamespace('tenure_account')")
              .value_or("")
              .empty();
}

Result<std::optional<TermAccount>> BeginPostgresAccount(
    const std::vector<Term>& leases, const std::string& name_space,
    int timeout_seconds, const config::Environment& environment,
    PostgresConnection* server) {
  if (!HasAccountFences(server)) return std::nullopt;
  const Term* fenced = nullptr;
  TermAccount account;
  for (const Term& term : leases) {
    const auto user =
        CallFunction(server, "account", {term.lease, term.generation});
    if (!user) return std::unexpected(user.error());
    if (user->empty()) continue;
    if (fenced != nullptr) return SeveralAccounts(*fenced, term);
    fenced = &term;
    account.user = *user;
  }
  if (fenced == nullptr) return std::nullopt;
  // An enclosing exec has begun the term.
  if (account.user == server->user()) {
    return TermAccount{account.user, server->password()};
  }
  if (auto ok = OpenAccount(*fenced, name_space, server, &account); !ok) {
    return std::unexpected(ok.error());
  }
  WarnOfStandingPassword(environment, server->password());
  auto own = PostgresConnection::Open(account, timeout_seconds);
  if (!own) {
    return Fail(own.error().code,
                own.error().message +
                    "\nThe term's account could not log in. pg_hba.conf must "
                    "accept the members of its role with a password, and a "
                    "pooler must look users up, as by auth_query.");
  }
  *server = *std::move(own);
  if (const auto ok = CallFunction(server, "adopt_role", {}); !ok) {
    return std::unexpected(ok.error());
  }
  return account;
}

}  // namespace tenure::fence
