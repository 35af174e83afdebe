// The step of `tenure exec --fence mysql`: begins the term, and gives the
// command its account.
//
// Thread safety: the main thread of a process that has no other.
#ifndef TENURE_FENCE_BEGIN_MYSQL_H_
#define TENURE_FENCE_BEGIN_MYSQL_H_

#include <string>
#include <vector>

#include "sidecar/config/load_settings.h"
#include "sidecar/exec/fence/mysql_connection.h"
#include "sidecar/support/base/error.h"

namespace tenure::fence {

// The server and the standing account.
Result<MysqlLogin> ReadMysqlLogin(const config::Environment& environment);

// What the connected user can write without a term: an object, "as ROLE", or
// "".
Result<std::string> UnfencedMysqlWrite(MysqlConnection* server);

// Changes `environment` into the command's, which must not start after an
// error. `name_space` is the lease's, or empty. Warnings go to stderr;
// `in_test` leaves those about URLs to the test.
Result<void> BeginMysqlTerm(const std::string& name_space, bool in_test,
                            config::Environment* environment);

// Like CheckPostgresKey.
Result<void> CheckMysqlKey(const std::string& group, const std::string& key,
                           const config::Environment& environment);

// Each SCHEMA.ROUTINE that these lines of SHOW GRANTS name. MySQL leaves those
// of a role out of information_schema.
std::vector<std::string> GrantedMysqlRoutines(
    const MysqlConnection::Rows& grants);

// A routine that the session may call in any of its roles, and that runs as its
// definer; or "". It changes the active role.
Result<std::string> CallableMysqlDefiner(MysqlConnection* server);

}  // namespace tenure::fence

#endif  // TENURE_FENCE_BEGIN_MYSQL_H_
