// Begins a term of the PostgreSQL fence that has an account for each term.
//
// Thread safety: the main thread of a process that has no other.
#ifndef TENURE_FENCE_POSTGRES_ACCOUNT_H_
#define TENURE_FENCE_POSTGRES_ACCOUNT_H_

#include <optional>
#include <string>

#include "sidecar/config/load_settings.h"
#include "sidecar/exec/fence/postgres_connection.h"
#include "sidecar/exec/fence/term_account.h"
#include "sidecar/support/base/error.h"

namespace tenure::fence {

// Whether the database has such a fence for any lease. False after an error.
bool HasAccountFences(PostgresConnection* server);

// A sentence that names those fences, and a space; "" if there is none.
std::string InstalledAccountFences(PostgresConnection* server);

// A term's password is derived from the standing account's and from a salt that
// a member of pg_read_all_data can read. Errors: kInvalidArgument.
Result<void> RequireStandingPassword(const PostgresConnection& server);

// Returns the account, and leaves `server` connected as it; or nothing, if none
// of the held terms has such a fence for the connected user. Warnings go to
// stderr.
Result<std::optional<TermAccount>> BeginPostgresAccount(
    const std::string& name_space, int timeout_seconds,
    const config::Environment& environment, PostgresConnection* server);

}  // namespace tenure::fence

#endif  // TENURE_FENCE_POSTGRES_ACCOUNT_H_
