// The JSON documents of the local surface. Generations are strings in JSON.
//
// Thread safety: pure functions.
#ifndef TENURE_SERVER_DOCUMENTS_H_
#define TENURE_SERVER_DOCUMENTS_H_

#include <optional>
#include <string>
#include <string_view>

#include "sidecar/core/status/lease_status.h"
#include "sidecar/daemon/server/board_view.h"
#include "sidecar/support/base/error.h"

namespace tenure::server {

// All that is told of it, as of the view's time.
status::LeaseStatus LeaseStatusOf(const BoardView& view,
                                  const LeaseView& lease);

// The status document of one lease, without a newline.
std::string StatusJson(const BoardView& view, const LeaseView& lease);

// {"leases": [...]}: all of them.
std::string AllStatusJson(const BoardView& view);

// What stands under `key` in the JSON object `body`: a string or a number;
// nothing if it is not there.
// Errors: kInvalidArgument, saying what was expected and found.
Result<std::optional<std::string>> OptionalBodyField(std::string_view body,
                                                     std::string_view key);
// As that; one that is not there is an error, too.
Result<std::string> BodyField(std::string_view body, std::string_view key);

}  // namespace tenure::server

#endif  // TENURE_SERVER_DOCUMENTS_H_
