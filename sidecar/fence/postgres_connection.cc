#include "sidecar/fence/postgres_connection.h"

#include <libpq-fe.h>

#include <array>
#include <string_view>
#include <utility>

#include "sidecar/base/text.h"

namespace tenure::fence {
namespace {

std::string TextOf(const char* text) {
  return text == nullptr ? "" : std::string(Trimmed(text));
}

ErrorCode CodeOfState(std::string_view state) {
  // An invalid schema, an undefined function, or a lease that guards nothing.
  if (state == "3F000" || state == "42883" || state == "FE005") {
    return ErrorCode::kNotFound;
  }
  // A stale generation, a lost guard, or another namespace's holder.
  if (state == "FE001" || state == "FE006" || state == "FE007") {
    return ErrorCode::kConflict;
  }
  return ErrorCode::kRefused;
}

}  // namespace

std::string OwnTransaction(const std::string& statement) {
  return "BEGIN ISOLATION LEVEL READ COMMITTED READ WRITE; "
         "SET LOCAL statement_timeout = '1min'; " +
         statement + "; COMMIT";
}

PostgresConnection::PostgresConnection(pg_conn* connection)
    : connection_(connection, PQfinish) {}

Result<PostgresConnection> PostgresConnection::Open(
    const std::optional<TermAccount>& account, int timeout_seconds) {
  const std::string timeout = std::to_string(timeout_seconds);
  // libpq ignores a null value, and reads the variable.
  const std::array<const char*, 6> keys = {"user",
                                           "password",
                                           "connect_timeout",
                                           "fallback_application_name",
                                           "keepalives_idle",
                                           nullptr};
  const std::array<const char*, 6> values = {
      account ? account->user.c_str() : nullptr,
      account ? account->password.c_str() : nullptr,
      timeout.c_str(),
      "tenure",
      "10",
      nullptr};
  PostgresConnection opened(PQconnectdbParams(keys.data(), values.data(), 0));
  PGconn* const connection = opened.connection_.get();
  if (PQstatus(connection) == CONNECTION_OK) {
    PQsetErrorContextVisibility(connection, PQSHOW_CONTEXT_NEVER);
    return opened;
  }
  std::string message = TextOf(PQerrorMessage(connection));
  const PGPing ping = PQpingParams(keys.data(), values.data(), 0);
  return Fail(ping == PQPING_OK           ? ErrorCode::kUnauthenticated
              : ping == PQPING_NO_ATTEMPT ? ErrorCode::kInvalidArgument
                                          : ErrorCode::kUnavailable,
              std::move(message));
}

Result<std::string> PostgresConnection::Run(const std::string& statement) {
  PGconn* const connection = connection_.get();
  if (PQsendQuery(connection, OwnTransaction(statement).c_str()) == 0) {
    return Fail(ErrorCode::kRefused, TextOf(PQerrorMessage(connection)));
  }
  Result<std::string> answer;
  while (const std::unique_ptr<PGresult, void (*)(PGresult*)> result{
      PQgetResult(connection), PQclear}) {
    if (!answer) continue;
    if (PQresultStatus(result.get()) == PGRES_FATAL_ERROR) {
      answer = Fail(CodeOfState(TextOf(
                        PQresultErrorField(result.get(), PG_DIAG_SQLSTATE))),
                    TextOf(PQresultErrorMessage(result.get())));
    } else if (PQntuples(result.get()) > 0) {
      answer = TextOf(PQgetvalue(result.get(), 0, 0));
    }
  }
  if (PQtransactionStatus(connection) == PQTRANS_INERROR) {
    PQclear(PQexec(connection, "ROLLBACK"));
  }
  return answer;
}

std::string PostgresConnection::user() const {
  return TextOf(PQuser(connection_.get()));
}

std::string PostgresConnection::password() const {
  const char* const text = PQpass(connection_.get());
  return text == nullptr ? "" : text;
}

Result<std::string> PostgresConnection::ScramVerifier(
    const TermAccount& account) {
  const std::unique_ptr<char, void (*)(void*)> verifier(
      PQencryptPasswordConn(connection_.get(), account.password.c_str(),
                            account.user.c_str(), "scram-sha-256"),
      PQfreemem);
  if (verifier) return verifier.get();
  return Fail(ErrorCode::kInternal, TextOf(PQerrorMessage(connection_.get())));
}

}  // namespace tenure::fence
