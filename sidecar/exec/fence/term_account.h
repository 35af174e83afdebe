// TermAccount: the database account of one term, and how a command gets it.
//
// Thread safety: values and functions without state.
#ifndef TENURE_FENCE_TERM_ACCOUNT_H_
#define TENURE_FENCE_TERM_ACCOUNT_H_

#include <string>
#include <string_view>
#include <vector>

#include "sidecar/config/load_settings.h"

namespace tenure::fence {

inline constexpr char kUserVariable[] = "TENURE_DB_USER";
inline constexpr char kPasswordVariable[] = "TENURE_DB_PASSWORD";

// Neither field needs escaping in a URL or in SQL.
struct TermAccount {
  std::string user;
  std::string password;
};

// 64 hexadecimal digits that do not reveal `password`. Two commands of one term
// derive the same.
std::string DerivedSecret(std::string_view password, std::string_view context);

// What PostgreSQL stores in place of a DerivedSecret (RFC 5802). It is the same
// each time, because a new salt would invalidate the keys that a pooler keeps.
std::string ScramVerifier(const std::string& secret);

// Whether a variable's value contains one of the two names.
bool RefersToAccount(const config::Environment& environment);

// Sets the two variables, and replaces their names in the values of all others,
// also where they are written as $NAME, ${NAME} or $(NAME).
void GiveAccount(const TermAccount& account, config::Environment* environment);

// The variables with a URL that has `password`.
std::vector<std::string> UrlsWithPassword(
    const config::Environment& environment, std::string_view password);

// These two print to stderr. `target`: a table, or "as ROLE".
void WarnOfStandingWrites(const std::string& user, const std::string& target);
// Of each variable with a URL that has the standing account's password.
void WarnOfStandingPassword(const config::Environment& environment,
                            std::string_view password);

}  // namespace tenure::fence

#endif  // TENURE_FENCE_TERM_ACCOUNT_H_
