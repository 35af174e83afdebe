// ReplyComposer: computes the answers for all connections from the board and
// the clocks.
//
// Thread safety: the server's thread only, except where said.
#ifndef TENURE_SERVER_REPLY_COMPOSER_H_
#define TENURE_SERVER_REPLY_COMPOSER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/daemon/coordinator/snapshot_board.h"
#include "sidecar/daemon/server/answers.h"
#include "sidecar/daemon/server/decision.h"
#include "sidecar/daemon/server/options.h"
#include "sidecar/daemon/server/routes.h"

namespace tenure::server {

class ReplyComposer {
 public:
  using Now = std::function<Moment()>;
  using Metrics = std::function<std::string(const Moment&, bool)>;

  ReplyComposer(const LocalServerOptions& options, SnapshotBoard* board,
                Now now, Metrics metrics);

  const LocalServerOptions& options() const { return options_; }
  Moment now() const { return now_(); }
  const std::vector<std::string>& leases() const { return board_->leases(); }

  // Where any one of the leases is enough: the one held now, else the one in
  // doubt, else the first. None where each lease counts.
  std::optional<std::size_t> Slot();

  // Asked for each answer about readiness.
  void SetDisplaced(std::function<std::string()> displaced) {
    displaced_ = std::move(displaced);
  }

  // Until the first beat of the loop, liveness counts from here.
  void NoteStart() { started_ = now_().instant; }

  // The answer as of this call, into a clear `reply`. `said` is what the loop
  // said, for a call that needs it. Never throws.
  void Compose(const Call& call, const ControlReply* said, http::Reply* reply);

  // True if the last Compose answered an application, and the loop does not
  // know yet that an application needs the lease: it must be told.
  bool LoopMustHearOfNeed() const { return need_is_news_; }
  // An application follows the event stream of `lease`, or does not any more.
  void Follow(std::size_t lease, bool follows);

  // The event of one lease, as of this call, appended to `out`; what it tells.
  EventNews ComposeEvent(std::size_t lease, std::string* out);

  // What a watcher would be told of now.
  EventNews News(std::size_t lease);
  // How long until time alone changes what the last News told.
  Duration UntilLastChanges() const;

  // The state that the last Compose saw, as one number; and the same for now.
  // If they differ, the reply is outdated and its rest is not sent.
  std::uint64_t ComposedState() const;
  std::uint64_t CurrentState(const std::optional<std::size_t>& lease);

 private:
  // `poll`: the request of an application, which the board has to record.
  void FillView(const std::optional<std::size_t>& lease,
                const Call* poll = nullptr);
  // Whether --await-decision changes the answer to `call`.
  bool AwaitsDecision(const Call& call);
  FromWork OriginOf(const Call& poll, std::size_t lease) const;
  std::string_view ComesAfter(std::size_t lease,
                              const AuthoritySnapshot& snapshot) const;

  const LocalServerOptions options_;
  SnapshotBoard* const board_;
  const Now now_;
  const Metrics metrics_;
  std::function<std::string()> displaced_;
  Instant started_;
  DecisionWait decision_wait_{options_.decision_timeout};
  bool need_is_news_ = false;
  std::vector<std::shared_ptr<const AuthoritySnapshot>> snapshots_;
  std::vector<LeaseView> leases_seen_;
  BoardView view_;
};

}  // namespace tenure::server

#endif  // TENURE_SERVER_REPLY_COMPOSER_H_
