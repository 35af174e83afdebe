#include "sidecar/exec/fence/postgres_connection.h"

#include <fcntl.h>
#include <libpq-fe.h>
#include <poll.h>

#include <string_view>
#include <utility>

#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/descriptor.h"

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
  return state == "42501" ? ErrorCode::kForbidden : ErrorCode::kRefused;
}

Error ErrorOf(const PGresult* result) {
  const std::string state =
      TextOf(PQresultErrorField(result, PG_DIAG_SQLSTATE));
  return {CodeOfState(state), TextOf(PQresultErrorMessage(result))};
}

PostgresConnection::Rows RowsOf(const PGresult* result) {
  PostgresConnection::Rows rows;
  for (int row = 0; row < PQntuples(result); ++row) {
    rows.emplace_back();
    for (int column = 0; column < PQnfields(result); ++column) {
      rows.back().push_back(TextOf(PQgetvalue(result, row, column)));
    }
  }
  return rows;
}

// Whether PQgetResult will return without waiting.
bool AwaitResult(PGconn* connection, const Deadline& deadline) {
  while (PQisBusy(connection) != 0) {
    const Duration left = deadline.Remaining(os::ReadClocks().instant);
    if (left == Duration{0}) return false;
    os::Poll(PQsocket(connection), POLLIN, left);
    if (PQconsumeInput(connection) == 0) break;
  }
  return true;
}

// Until the server has closed its side, the session counts against a limit.
void FinishAndWait(PGconn* connection) {
  const os::Descriptor socket(
      ::fcntl(PQsocket(connection), F_DUPFD_CLOEXEC, 0));
  const bool idle = PQtransactionStatus(connection) == PQTRANS_IDLE;
  PQfinish(connection);
  if (idle) os::Poll(socket.get(), POLLRDHUP, std::chrono::milliseconds(250));
}

// Repeats a refused login to learn its SQLSTATE, because the server may not
// speak English.
bool MetConnectionLimit(PGconn* connection) {
  PQsetErrorVerbosity(connection, PQERRORS_SQLSTATE);
  PQreset(connection);
  return TextOf(PQerrorMessage(connection)).contains(":  53300");
}

}  // namespace

int ConnectTimeout(const config::Environment& environment) {
  return ReadNumber<int>(config::Variable(environment, "PGCONNECT_TIMEOUT"))
      .value_or(10);
}

std::string IgnoredLoginRule(const config::Environment& environment) {
  if (PQlibVersion() >= 160000 ||
      config::Variable(environment, "PGREQUIREAUTH").empty()) {
    return "";
  }
  return "--fence postgres ignores PGREQUIREAUTH; to protect the password, set "
         "PGCHANNELBINDING=require or PGSSLMODE=verify-full";
}

std::string OwnTransaction(const std::string& statement) {
  return "BEGIN ISOLATION LEVEL READ COMMITTED READ WRITE; "
         "SET LOCAL statement_timeout = '1min'; " +
         statement + "; COMMIT";
}

PostgresConnection::PostgresConnection(pg_conn* connection)
    : connection_(connection, FinishAndWait) {}

Result<PostgresConnection> PostgresConnection::Open(
    const std::optional<TermAccount>& account, int timeout_seconds,
    Parameters parameters) {
  parameters.insert({{"connect_timeout", std::to_string(timeout_seconds)},
                     {"fallback_application_name", "tenure"},
                     {"keepalives_idle", "10"}});
  if (account) {
    parameters.insert(
        {{"user", account->user}, {"password", account->password}});
  }
  std::vector<const char*> keys;
  std::vector<const char*> values;
  for (const auto& [key, value] : parameters) {
    keys.push_back(key.c_str());
    values.push_back(value.c_str());  // for "", libpq reads the variable
  }
  keys.push_back(nullptr);
  values.push_back(nullptr);
  PostgresConnection opened(PQconnectdbParams(keys.data(), values.data(), 0));
  PGconn* const connection = opened.connection_.get();
  if (PQstatus(connection) == CONNECTION_OK) {
    PQsetErrorContextVisibility(connection, PQSHOW_CONTEXT_NEVER);
    return opened;
  }
  std::string message = TextOf(PQerrorMessage(connection));
  // libpq gives no SQLSTATE for a failed login.
  if (message.contains("too many c") || message.contains("connection slots")) {
    return Fail(ErrorCode::kThrottled, std::move(message));
  }
  const PGPing ping = PQpingParams(keys.data(), values.data(), 0);
  // A second wrong password could lock the standing account.
  if (account && ping == PQPING_OK && MetConnectionLimit(connection)) {
    return Fail(ErrorCode::kThrottled, std::move(message));
  }
  return Fail(ping == PQPING_OK           ? ErrorCode::kUnauthenticated
              : ping == PQPING_NO_ATTEMPT ? ErrorCode::kInvalidArgument
                                          : ErrorCode::kUnavailable,
              std::move(message));
}

Result<std::string> PostgresConnection::Run(const std::string& statement) {
  Result<Rows> rows = Query(OwnTransaction(statement));
  if (rows) return rows->empty() ? "" : rows->front().at(0);
  if (PQtransactionStatus(connection_.get()) == PQTRANS_INERROR) {
    PQclear(PQexec(connection_.get(), "ROLLBACK"));
  }
  if (rows.error().code == ErrorCode::kRefused &&
      !Query("SELECT 1 WHERE pg_is_in_recovery()").value_or(Rows{}).empty()) {
    rows.error().message +=
        "\nThis server is a replica. Set PGHOST to the primary, or "
        "PGTARGETSESSIONATTRS=primary.";
  }
  return std::unexpected(rows.error());
}

Result<PostgresConnection::Rows> PostgresConnection::Query(
    const std::string& statement, std::chrono::seconds limit) {
  PGconn* const connection = connection_.get();
  const Deadline deadline{os::ReadClocks().instant, limit};
  Result<Rows> answer;
  const bool sent = PQsendQuery(connection, statement.c_str()) != 0;
  if (!sent)
    answer = Fail(ErrorCode::kRefused, TextOf(PQerrorMessage(connection)));
  for (bool more = sent; more;) {
    if (!AwaitResult(connection, deadline)) {
      return Fail(
          ErrorCode::kDeadlineExceeded,
          "the server did not answer within " + std::to_string(limit.count()) +
              " s, as when commits wait for a replica or a pool is full");
    }
    const std::unique_ptr<PGresult, void (*)(PGresult*)> result(
        PQgetResult(connection), PQclear);
    more = result != nullptr;
    if (!more || !answer) continue;
    if (PQresultStatus(result.get()) == PGRES_FATAL_ERROR) {
      answer = std::unexpected(ErrorOf(result.get()));
    } else if (PQntuples(result.get()) > 0) {
      answer = RowsOf(result.get());
    }
  }
  if (!answer && PQstatus(connection) == CONNECTION_BAD) {
    answer.error().code = ErrorCode::kUnavailable;
  }
  return answer;
}

PostgresConnection::Parameters PostgresConnection::Address() const {
  return {{"host", TextOf(PQhost(connection_.get()))},
          {"hostaddr", TextOf(PQhostaddr(connection_.get()))},
          {"port", TextOf(PQport(connection_.get()))}};
}

// A pooler makes up the process id that it reports at the login.
bool PostgresConnection::IsPooled() {
  return Run("SELECT pg_backend_pid()").value_or("") !=
         std::to_string(PQbackendPID(connection_.get()));
}

std::string PostgresConnection::user() const {
  return TextOf(PQuser(connection_.get()));
}

std::string PostgresConnection::password() const {
  const char* const text = PQpass(connection_.get());
  return text == nullptr ? "" : text;
}

}  // namespace tenure::fence
