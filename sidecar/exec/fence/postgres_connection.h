// PostgresConnection: a libpq connection to the database of the PG* variables.
//
// Thread safety: one thread. Calls block.
#ifndef TENURE_FENCE_POSTGRES_CONNECTION_H_
#define TENURE_FENCE_POSTGRES_CONNECTION_H_

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/config/load_settings.h"
#include "sidecar/exec/fence/term_account.h"
#include "sidecar/support/base/error.h"

struct pg_conn;  // NOLINT(readability-identifier-naming): the library's

namespace tenure::fence {

// In seconds: PGCONNECT_TIMEOUT, or 10.
int ConnectTimeout(const config::Environment& environment);

// A warning if the linked libpq is too old for PGREQUIREAUTH; otherwise "".
std::string IgnoredLoginRule(const config::Environment& environment);

// `statement` in a transaction that the user's defaults cannot make fail. As
// one message it passes a pooler, and a frozen caller keeps no lock.
std::string OwnTransaction(const std::string& statement);

class PostgresConnection {
 public:
  using Rows = std::vector<std::vector<std::string>>;
  using Parameters = std::map<std::string, std::string>;  // libpq's

  // With the variables of this process, as `account` if it is given. Errors:
  // kUnavailable if no server answers, kThrottled at a connection limit,
  // kUnauthenticated if it refuses otherwise, and kInvalidArgument if libpq
  // cannot use the variables.
  static Result<PostgresConnection> Open(
      const std::optional<TermAccount>& account, int timeout_seconds,
      Parameters parameters = {});

  // Runs `statement` in its own transaction, and returns the first value of its
  // result; "" for null. The server's warnings go to stderr. Errors have the
  // server's text: kNotFound if the fence or the lease is missing, kConflict
  // if the fence would refuse any caller, kUnavailable if the connection is
  // closed, kDeadlineExceeded, kForbidden, otherwise kRefused.
  Result<std::string> Run(const std::string& statement);
  // The same without a transaction, for all rows. The limit covers a commit,
  // which statement_timeout does not. After it, the connection is unusable.
  Result<Rows> Query(const std::string& statement,
                     std::chrono::seconds limit = std::chrono::seconds(70));

  Parameters Address() const;  // of the host that was reached
  bool IsPooled();             // true after an error

  std::string user() const;
  std::string password() const;  // also from a password file

 private:
  explicit PostgresConnection(pg_conn* connection);

  std::unique_ptr<pg_conn, void (*)(pg_conn*)> connection_;
};

}  // namespace tenure::fence

#endif  // TENURE_FENCE_POSTGRES_CONNECTION_H_
