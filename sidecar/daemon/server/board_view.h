// BoardView: everything an answer is computed from: what the board held when
// the reply was due, and the clocks at that moment (S1).
//
// Thread safety: values; points into what the caller keeps alive.
#ifndef TENURE_SERVER_BOARD_VIEW_H_
#define TENURE_SERVER_BOARD_VIEW_H_

#include <span>
#include <string>
#include <string_view>

#include "sidecar/core/authority/authority_snapshot.h"
#include "sidecar/daemon/server/options.h"
#include "sidecar/support/base/instant.h"

namespace tenure::server {

struct LeaseView {
  std::string_view name;
  const AuthoritySnapshot* snapshot = nullptr;  // never null in a BoardView
  // Of several leases: the one that has to be held before this free one.
  std::string_view comes_after{};  // NOLINT(readability-redundant-member-init)
};

struct BoardView {
  std::string_view name_space;
  std::span<const LeaseView> leases;  // the ones the request is about
  Moment now;
  Instant last_beat;
  // For readiness alone: a socket that is not at its path any more, or what is
  // wrong with the group.
  std::string displaced{};  // NOLINT(readability-redundant-member-init)
  ReadinessPolicy readiness = ReadinessPolicy::kCertain;
  LeaseSetPolicy lease_set = LeaseSetPolicy::kAll;
  Duration validity = Duration::max();  // limits the times in the response
  // With --await-decision: the caller must not take a standby's "no" as final.
  bool undecided = false;
  std::uint16_t embedded_port = 0;  // 0 without --embedded
};

}  // namespace tenure::server

#endif  // TENURE_SERVER_BOARD_VIEW_H_
