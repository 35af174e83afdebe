#include "sidecar/exec/fence/begin_mysql.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string_view>
#include <tuple>
#include <vector>

#include "sidecar/config/verb_flags.h"
#include "sidecar/exec/fence/account_sql.h"
#include "sidecar/exec/fence/held_terms.h"
#include "sidecar/exec/fence/mysql_connection.h"
#include "sidecar/exec/fence/postgres_sql.h"
#include "sidecar/exec/fence/term_account.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/pause.h"

namespace tenure::fence {
namespace {

constexpr char kStandingPassword[] = "TENURE_MYSQL_PASSWORD";

// The one row that a procedure of the fence returns.
Result<std::vector<std::string>> CallProcedure(
    MysqlConnection* server, const std::string& name,
    const std::vector<std::string>& arguments, std::size_t columns) {
  const auto rows = server->Run("CALL tenure_account." + name + "(" +
                                Joined(arguments) + ")");
  if (rows && rows->size() == 1 && rows->front().size() >= columns) {
    return rows->front();
  }
  if (rows) return Fail(ErrorCode::kRefused, name + " returned no result");
  Error error = rows.error();
  if (error.code == ErrorCode::kNotFound) {
    error.message +=
        "; check TENURE_MYSQL_USER, or run the SQL of `tenure fence mysql` "
        "with this --login";
  } else if (error.code == ErrorCode::kConflict) {
    error.message +=
        ". Another holder has taken over. If every holder is stale, the "
        "cluster was restored or moved: set --min-generation, or for a key "
        "--generation-offset. In a copy of another database, remove the fence "
        "and install it again";
  } else if (error.code == ErrorCode::kForbidden) {
    error.message +=
        ". Give each namespace its own --role and --login. If the job has "
        "moved, run the SQL of `tenure fence mysql` again";
  }
  return std::unexpected(error);
}

Result<MysqlConnection> OpenStanding(const MysqlLogin& login) {
  if (login.password.empty()) {
    return config::Usage(
        "TENURE_MYSQL_PASSWORD is not set, so a reader of tenure_account could "
        "compute the term's password; give the standing account a long random "
        "password, even if it has a certificate, and set that variable");
  }
  Result<MysqlConnection> server = MysqlConnection::Open(login);
  if (server) return server;
  return Fail(server.error().code,
              server.error().message +
                  "; check MYSQL_HOST, MYSQL_TCP_PORT, TENURE_MYSQL_USER and "
                  "TENURE_MYSQL_PASSWORD");
}

Result<bool> HasFence(MysqlConnection* server, const std::string& name) {
  const auto row = CallProcedure(server, "has_fence", {MysqlLiteral(name)}, 1);
  if (!row) return std::unexpected(row.error());
  return row->front() == "1";
}

std::unexpected<Error> NoFence(const std::string& flags,
                               const std::string& user) {
  return Fail(
      ErrorCode::kNotFound,
      "there is no fence for " + flags + " with --login " + user +
          "; check these, or run the SQL of `tenure fence mysql` with them");
}

Result<Term> FindFencedTerm(MysqlConnection* server,
                            const config::Environment& environment,
                            const std::string& name_space,
                            const std::string& user) {
  std::vector<std::string> tried;
  const auto found =
      FindTermWithAccounts(environment, name_space, [&](const Term& term) {
        tried.push_back(FenceFlagsOf(term.lease));
        // A fence of version 0.2.0 lacks this. The next call reports other
        // errors.
        std::ignore = server->Run("CALL tenure_account.unlock_table(" +
                                  MysqlLiteral(term.lease) + ", " +
                                  MysqlLiteral(term.generation) + ")");
        return HasFence(server, term.lease);
      });
  if (!found) return std::unexpected(found.error());
  if (const std::optional<Term>& term = *found) return *term;
  return NoFence(Joined(tried, " or "), user);
}

// The server does not tell whose a prepared transaction is. Those of other
// programs end by themselves.
Result<void> AwaitPreparedTransactions(MysqlConnection* server) {
  constexpr int kPolls = 100;
  auto waiting = server->Run("XA RECOVER");
  for (int poll = 0; waiting && !waiting->empty(); ++poll) {
    if (poll == kPolls) {
      return Fail(ErrorCode::kRefused,
                  "the prepared transaction '" +
                      OneLine(waiting->front().back(), 130) +
                      "' may be an older term's; end it with XA COMMIT or XA "
                      "ROLLBACK, and try again");
    }
    os::Pause(std::chrono::milliseconds(20));
    const auto now = server->Run("XA RECOVER");
    if (!now) return std::unexpected(now.error());
    std::erase_if(*waiting, [&](const auto& one) {
      return std::ranges::count(*now, one) == 0;
    });
  }
  if (!waiting) return std::unexpected(waiting.error());
  return {};
}

// The first object that these lines of SHOW GRANTS allow to write, or "". Adds
// the roles that they grant. A whole line may have a password's hash.
std::string WritableObject(const MysqlConnection::Rows& grants,
                           std::vector<std::string>* roles) {
  for (const auto& row : grants) {
    std::string_view rest = row.front();
    std::string_view object = TakeUntil(&rest, " TO ");
    // MariaDB lets everybody write its test databases.
    if (TakeUntil(&object, " ") != "GRANT" ||
        (rest == "PUBLIC" && (object.ends_with(" `test`.*") ||
                              object.ends_with(" `test\\_%`.*")))) {
      continue;
    }
    if (object.starts_with('`') || object.starts_with('"')) {
      roles->emplace_back(object);
      continue;
    }
    const std::string_view privileges = TakeUntil(&object, " ON ");
    for (const char* word :
         {"ALL PRIVILEGES", "INSERT", "UPDATE", "DELETE", "DROP", "ALTER"}) {
      if (privileges.contains(word)) return std::string(object);
    }
  }
  return "";
}

Result<std::string> DefinerOfActiveRole(MysqlConnection* server) {
  const auto grants = server->Run("SHOW GRANTS");
  if (!grants) return std::unexpected(grants.error());
  // A global SELECT also makes routines visible.
  if (std::ranges::none_of(*grants, [](const auto& row) {
        return row.front().contains("EXECUTE") &&
               !row.front().contains("tenure_account");
      })) {
    return "";
  }
  const auto rows = server->Run(
      "SELECT CONCAT(routine_schema, '.', routine_name), security_type FROM "
      "information_schema.routines WHERE routine_schema NOT IN "
      "('tenure_account', 'sys')");
  if (!rows) return std::unexpected(rows.error());
  std::vector<std::string> hidden = GrantedMysqlRoutines(*grants);
  for (const auto& row : *rows) {
    if (row.at(1) == "DEFINER") return row.at(0);
    std::erase(hidden, row.at(0));
  }
  return hidden.empty() ? "" : hidden.front();
}

// An enclosing exec has begun the term, and has kept the standing password.
bool HasAccountAlready(const config::Environment& environment,
                       const std::vector<Term>& terms) {
  const std::string user = config::Variable(environment, kUserVariable);
  return !environment.contains(kStandingPassword) &&
         std::ranges::any_of(terms, [&](const Term& term) {
           return user.ends_with("_" + term.generation);
         });
}

}  // namespace

Result<MysqlLogin> ReadMysqlLogin(const config::Environment& environment) {
  const auto value = [&](const char* name) {
    return config::Variable(environment, name);
  };
  for (const char* name : {"MYSQL_HOST", "TENURE_MYSQL_USER"}) {
    if (!value(name).empty()) continue;
    return config::Usage(std::string(name) +
                         " is not set; set MYSQL_HOST, TENURE_MYSQL_USER and "
                         "TENURE_MYSQL_PASSWORD");
  }
  const std::string port = value("MYSQL_TCP_PORT");
  const std::uint16_t number =
      ReadNumber<std::uint16_t>(port.empty() ? "3306" : port).value_or(0);
  if (number == 0) {
    return config::Usage("MYSQL_TCP_PORT: expected 1 to 65535, found \"" +
                         OneLine(port, 40) + "\"");
  }
  return MysqlLogin{
      value("MYSQL_HOST"),          number,
      value("TENURE_MYSQL_USER"),   value(kStandingPassword),
      value("TENURE_MYSQL_SSL_CA"), value("TENURE_MYSQL_SSL_CERT"),
      value("TENURE_MYSQL_SSL_KEY")};
}

Result<std::string> UnfencedMysqlWrite(MysqlConnection* server) {
  auto grants = server->Run("SHOW GRANTS");
  if (!grants) return std::unexpected(grants.error());
  std::vector<std::string> roles;
  std::string object = WritableObject(*grants, &roles);
  if (!object.empty()) return object;
  for (const std::string& role : roles) {
    // MariaDB also lists the roles of an active role, which cannot be set.
    if (!server->Run("SET ROLE " + role)) continue;
    grants = server->Run("SHOW GRANTS");
    if (!grants) return std::unexpected(grants.error());
    std::vector<std::string> included;
    if (!WritableObject(*grants, &included).empty()) return "as " + role;
  }
  return "";
}

std::vector<std::string> GrantedMysqlRoutines(
    const MysqlConnection::Rows& grants) {
  std::vector<std::string> names;
  for (const auto& row : grants) {
    std::string_view rest = row.front();
    if (!TakeUntil(&rest, " ON ").contains("EXECUTE")) continue;
    const std::string_view kind = TakeUntil(&rest, " ");
    if (kind != "PROCEDURE" && kind != "FUNCTION") continue;
    std::erase(names.emplace_back(TakeUntil(&rest, " TO ")), '`');
  }
  return names;
}

Result<std::string> CallableMysqlDefiner(MysqlConnection* server) {
  const auto grants = server->Run("SHOW GRANTS");
  if (!grants) return std::unexpected(grants.error());
  std::vector<std::string> roles;
  std::ignore = WritableObject(*grants, &roles);
  Result<std::string> routine = DefinerOfActiveRole(server);
  for (const std::string& role : roles) {
    if (!routine || !routine->empty()) break;
    if (server->Run("SET ROLE " + role)) routine = DefinerOfActiveRole(server);
  }
  return routine;
}

Result<void> CheckMysqlKey(const std::string& group, const std::string& key,
                           const config::Environment& environment) {
  const Result<MysqlLogin> login = ReadMysqlLogin(environment);
  if (!login) return std::unexpected(login.error());
  Result<MysqlConnection> server = OpenStanding(*login);
  if (!server) return std::unexpected(server.error());
  const std::string name = PostgresLockName(group, key);
  const Result<bool> found = HasFence(&*server, name);
  if (found.value_or(false)) return {};
  if (!found && found.error().code != ErrorCode::kNotFound) {
    return std::unexpected(found.error());
  }
  return NoFence(FenceFlagsOf(name), login->user);
}

Result<void> BeginMysqlTerm(const std::string& name_space, bool in_test,
                            config::Environment* environment) {
  std::vector<Term> held = HeldLeases(*environment);
  if (!HasAccountAlready(*environment, held)) {
    std::ranges::move(HeldGrants(*environment), std::back_inserter(held));
  }
  if (HasAccountAlready(*environment, held)) {
    if (held.size() == 1) return {};
    config::PrintProblem(
        "warning: --fence mysql: the command keeps the account of the "
        "enclosing exec, which only that exec's lease or key fences");
    return {};
  }
  const Result<MysqlLogin> login = ReadMysqlLogin(*environment);
  if (!login) return std::unexpected(login.error());
  Result<MysqlConnection> server = OpenStanding(*login);
  if (!server) return std::unexpected(server.error());
  // A transaction left open between the calls would block other callers.
  std::ignore = server->Run("SET autocommit = 1, completion_type = 0");
  // So that the server names a lock before the connection times out.
  std::ignore = server->Run(
      "SET lock_wait_timeout = CAST(LEAST(@@lock_wait_timeout, 110) AS "
      "UNSIGNED)");
  const Result<Term> term =
      FindFencedTerm(&*server, *environment, name_space, login->user);
  if (!term) return std::unexpected(term.error());
  const std::string lease = MysqlLiteral(term->lease);
  const std::string generation = MysqlLiteral(term->generation);
  const auto begun =
      CallProcedure(&*server, "begin_term",
                    {lease, generation, MysqlLiteral(term->holder),
                     MysqlLiteral(term->name_space)},
                    2);
  if (!begun) return std::unexpected(begun.error());
  if (begun->at(1) == "1") {
    if (auto ok = AwaitPreparedTransactions(&*server); !ok) return ok;
  }
  const std::string key = DerivedSecret(
      login->password, Joined({term->lease, term->generation, term->holder}));
  const auto account = CallProcedure(&*server, "open_account",
                                     {lease, generation, MysqlLiteral(key)}, 2);
  if (!account) return std::unexpected(account.error());
  const std::string target = UnfencedMysqlWrite(&*server).value_or("");
  if (!target.empty()) WarnOfStandingWrites(login->user, target);
  environment->erase(kStandingPassword);
  if (!in_test) WarnOfStandingPassword(*environment, login->password);
  GiveAccount({account->at(0), account->at(1)}, environment);
  return {};
}

}  // namespace tenure::fence
