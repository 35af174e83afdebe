// The documents that tell clients which API this is: versions, groups,
// resources, and the little OpenAPI that kubectl asks before it writes.
//
// Thread safety: pure functions.
#ifndef TENURE_LAB_API_SERVER_DISCOVERY_H_
#define TENURE_LAB_API_SERVER_DISCOVERY_H_

#include <string>

#include "lab/api_server/api_message.h"

namespace tenure::api_server {

// What stands at `path`. Errors: 404, 405.
ApiResult<http::Reply> Describe(const std::string& method,
                                const std::string& path);

}  // namespace tenure::api_server

#endif  // TENURE_LAB_API_SERVER_DISCOVERY_H_
