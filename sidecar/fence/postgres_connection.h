// PostgresConnection: a libpq connection to the database of the PG* variables.
//
// Thread safety: one thread. Calls block.
#ifndef TENURE_FENCE_POSTGRES_CONNECTION_H_
#define TENURE_FENCE_POSTGRES_CONNECTION_H_

#include <memory>
#include <optional>
#include <string>

#include "sidecar/base/error.h"
#include "sidecar/fence/term_account.h"

struct pg_conn;  // NOLINT(readability-identifier-naming): the library's

namespace tenure::fence {

// In seconds, unless PGCONNECT_TIMEOUT is set.
inline constexpr int kConnectTimeout = 10;

// `statement` in a transaction that the user's defaults cannot make fail. As
// one message it passes a pooler, and a frozen caller keeps no lock.
std::string OwnTransaction(const std::string& statement);

class PostgresConnection {
 public:
  // With the variables of this process, as `account` if it is given. Errors:
  // kUnavailable if no server answers, kUnauthenticated if it refuses, and
  // kInvalidArgument if libpq cannot use the variables.
  static Result<PostgresConnection> Open(
      const std::optional<TermAccount>& account, int timeout_seconds);

  // Runs `statement` in its own transaction, and returns the first value of its
  // result; "" for null. The server's warnings go to stderr. Errors have the
  // server's text: kNotFound if the fence or the lease is missing, kConflict
  // if the fence would refuse any caller, otherwise kRefused.
  Result<std::string> Run(const std::string& statement);

  std::string user() const;
  std::string password() const;  // also from a password file

  // What the server stores in place of a password.
  Result<std::string> ScramVerifier(const TermAccount& account);

 private:
  explicit PostgresConnection(pg_conn* connection);

  std::unique_ptr<pg_conn, void (*)(pg_conn*)> connection_;
};

}  // namespace tenure::fence

#endif  // TENURE_FENCE_POSTGRES_CONNECTION_H_
