// How the storage numbers its changes, and what an administrator does to it:
// versions are as small as those of a new etcd, or have 19 digits as on GKE,
// and a restored backup or a move to another storage takes them down again.
// Private to this folder.
//
// Thread safety: one thread.
#ifndef TENURE_LAB_API_SERVER_STORAGE_H_
#define TENURE_LAB_API_SERVER_STORAGE_H_

#include <string>

#include "lab/api_server/api_message.h"
#include "lab/api_server/lease_table.h"
#include "sidecar/support/base/error.h"

namespace tenure::api_server {

// `text`: a version to count on from by ones, or "clock": each change takes the
// wall clock's nanoseconds. Everything in the table stays, under new versions.
Result<void> MoveStorage(const std::string& text, LeaseTable* table);

// /storage: GET tells the present version. POST {"versions": "clock"} moves, as
// above; POST {"restore": "41"} brings back all as it was at version 41. After
// a POST the watches must be ended, as by the restart that both take.
http::Reply HandleStorage(const http::Request& request, LeaseTable* table);

}  // namespace tenure::api_server

#endif  // TENURE_LAB_API_SERVER_STORAGE_H_
