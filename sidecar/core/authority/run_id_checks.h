// Signs that a run id is the same for every run by mistake, so that all but the
// first would be skipped.
//
// Thread safety: pure functions.
#ifndef TENURE_AUTHORITY_RUN_ID_CHECKS_H_
#define TENURE_AUTHORITY_RUN_ID_CHECKS_H_

#include <string>
#include <string_view>

namespace tenure {

// Why `id` is refused; "" if it is not. `source` says where it came from.
std::string RunIdError(const std::string& id, const std::string& source);

// Signs of a missing value that sound ids can also have, as in bill:7::eu.
// Such a run starts, but a repeat is an error instead of being skipped.
bool MayLackAValue(std::string_view id);
inline constexpr char kLacksAValue[] =
    "the id looks as if a variable in it were empty or unexpanded. Set the "
    "variable, or use only words and numbers with one separator between them";

// The same for the key of a run. A key can be any text, so fewer signs count.
bool KeyLacksAValue(std::string_view key);

}  // namespace tenure

#endif  // TENURE_AUTHORITY_RUN_ID_CHECKS_H_
