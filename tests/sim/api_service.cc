#include "tests/sim/api_service.h"

#include <algorithm>
#include <utility>

namespace tenure::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

Answer Error(ErrorCode code, const char* message,
             Duration retry_after = Duration{0}) {
  return std::unexpected(StoreError{code, message, retry_after});
}

// The client asks the server to give up before itself does: `timeout=` in
// sidecar/kubernetes/kube/lease_request.cc.
Duration ServerPatience(Duration limit) { return limit - limit / 8; }

}  // namespace

ApiService::ApiService(Scene* scene, int nodes, int leases)
    : scene_(scene),
      links_(static_cast<std::size_t>(nodes)),
      newest_arrived_(static_cast<std::size_t>(nodes)),
      past_(static_cast<std::size_t>(leases)),
      terms_(static_cast<std::size_t>(leases)),
      recurring_until_(static_cast<std::size_t>(leases), 0) {
  for (int i = 0; i < leases; ++i) {
    leases_.emplace_back(scene->chance.Between(0, 5000));
  }
  for (int i = 0; i < nodes; ++i) {
    replica_.push_back(static_cast<std::size_t>(i) % kReplicas);
  }
}

void ApiService::SetUsual(const Link& link, const ServerState& server) {
  usual_link_ = link;
  usual_server_ = server_ = server;
  std::fill(links_.begin(), links_.end(), link);
}

Duration ApiService::Lag(int node) const {
  return server_.lag[replica_[static_cast<std::size_t>(node)]];
}

Answer ApiService::Read(int node, int lease_index) {
  Answer now = lease(lease_index).Get();
  const Duration lag = Lag(node);
  if (lag == Duration{0}) return now;
  const auto& past = past_[static_cast<std::size_t>(lease_index)];
  const auto after = std::upper_bound(
      past.begin(), past.end(), scene_->now() - lag,
      [](TrueTime at, const Past& one) { return at < one.at; });
  if (after == past.end() || after == past.begin()) return now;
  scene_->Count(Fault::kStaleRead);
  const WatchEvent& then = *std::prev(after)->event;
  if (then.kind == WatchEvent::Kind::kDeleted) {
    return Error(ErrorCode::kNotFound, "404: not yet");
  }
  return LeaseReply{false, then.record};
}

Duration ApiService::Trip(const Link& link) {
  return link.one_way + link.distance +
         scene_->chance.Between(Duration{0}, link.jitter);
}

bool ApiService::Reachable(int node) {
  return !server_.down && !link(node).partitioned && !link(node).refused &&
         !link(node).connects_hang && scene_->now() >= forbidden_until_;
}

void ApiService::Send(const Origin& origin, const Request& request,
                      Reply reply) {
  Link& way = link(origin.node);
  const auto sent =
      std::make_shared<Exchange>(origin, request, std::move(reply));
  sent->number = ++last_number_;
  if (way.refused || server_.down) {
    scene_->Count(way.refused ? Fault::kRefused : Fault::kServerRestart);
    return AnswerIn(milliseconds(1), sent,
                    Error(ErrorCode::kNotSent, "connection refused"));
  }
  if (way.connects_hang) {
    return AnswerIn(request.limit - milliseconds(1), sent,
                    Error(ErrorCode::kNotSent, "no handshake"));
  }
  const bool lost = way.partitioned ||
                    (way.writes_lost && request.kind != RequestKind::kRead) ||
                    scene_->chance.Permille(way.request_lost);
  if (lost) {
    scene_->Count(way.partitioned ? Fault::kPartition : Fault::kRequestLost);
    if (!scene_->chance.Permille(way.late)) return;
    // Given up by its sender, and on its way all the same (S5).
    return ArriveIn(scene_->chance.LongTail(seconds(1), seconds(60)),
                    Unheard(*sent, Fault::kLateWrite));
  }
  if (scene_->chance.Permille(way.duplicate)) {
    ArriveIn(scene_->chance.LongTail(milliseconds(1), seconds(20)),
             Unheard(*sent, Fault::kDuplicate));
  }
  if (scene_->chance.Permille(way.reset)) {
    scene_->Count(Fault::kReset);
    AnswerIn(Trip(way), sent,
             Error(ErrorCode::kOutcomeUnknown, "connection reset"));
    if (scene_->chance.Permille(500)) return;
    return ArriveIn(Trip(way), Unheard(*sent, Fault::kReset));
  }
  if (way.one_way > usual_link_.one_way) scene_->Count(Fault::kSlowLink);
  ArriveIn(Trip(way), sent);
}

// The same request, whose answer nobody hears.
ApiService::Sent ApiService::Unheard(const Exchange& sent, Fault why) {
  auto unheard = std::make_shared<Exchange>(sent.origin, sent.request, nullptr);
  unheard->waited = sent.waited;
  unheard->unheard = why;
  return unheard;
}

// A read whose answer nobody hears feels nothing.
void ApiService::CountFor(const Exchange& sent, Fault fault) {
  if (sent.reply || sent.request.kind != RequestKind::kRead) {
    scene_->Count(fault);
  }
}

void ApiService::ArriveIn(Duration delay, Sent sent) {
  scene_->queue.In(delay, [this, sent = std::move(sent)] { Arrive(sent); });
}

void ApiService::AnswerIn(Duration delay, const Sent& sent, Answer answer) {
  if (!sent->reply) return;
  sent->answer = std::move(answer);
  scene_->queue.In(delay, [sent] { sent->reply(sent); });
}

// A write waits for admission, then for the storage; a read for the storage
// alone. The server answers when the `timeout=` is over that the client asked
// for: from admission nothing comes any more then, from the storage it still
// does.
bool ApiService::Waits(const Sent& sent) {
  if (std::exchange(sent->waited, true)) return false;
  Duration wait{0};
  if (server_.admission > Duration{0} &&
      sent->request.kind != RequestKind::kRead) {
    CountFor(*sent, Fault::kSlowAdmission);
    wait =
        scene_->chance.Between(server_.admission * 9 / 10, server_.admission);
  }
  const Duration patience = ServerPatience(sent->request.limit);
  const auto give_up = [&] {
    scene_->queue.In(patience, [this, sent] {
      if (server_.down) return;
      CountFor(*sent, Fault::kServerGaveUp);
      Answered(sent, Error(ErrorCode::kOutcomeUnknown, "504"));
    });
  };
  if (wait >= patience) {
    give_up();
    return true;
  }
  if (server_.storage > Duration{0}) {
    scene_->Count(Fault::kSlowStorage);
    wait += scene_->chance.Between(Duration{0}, server_.storage);
  }
  if (wait >= patience) {
    give_up();
    ArriveIn(wait, Unheard(*sent, Fault::kSlowStorage));
    return true;
  }
  if (wait > Duration{0}) ArriveIn(wait, sent);
  return wait > Duration{0};
}

void ApiService::Arrive(const Sent& sent) {
  if (server_.down) return;  // its connections died with it
  Chance& chance = scene_->chance;
  if (!sent->waited && scene_->now() < forbidden_until_) {
    scene_->Count(Condition::kPassing403);
    return Answered(sent, Error(ErrorCode::kForbidden, "403"));
  }
  if (Waits(sent)) return;
  std::uint64_t& newest =
      newest_arrived_[static_cast<std::size_t>(sent->origin.node)];
  if (sent->number < newest) scene_->Count(Fault::kReordered);
  newest = std::max(newest, sent->number);
  if (chance.Permille(server_.throttled)) {
    CountFor(*sent, Fault::kThrottled);
    return Answered(sent, Error(ErrorCode::kThrottled, "429",
                                seconds(chance.Between(0, 30))));
  }
  if (chance.Permille(server_.unauthorized)) {
    CountFor(*sent, Fault::kUnauthorized);
    return Answered(sent, Error(ErrorCode::kUnauthenticated, "401"));
  }
  const bool error = chance.Permille(server_.error);
  if (error && chance.Permille(500)) {
    CountFor(*sent, Fault::kServerError);
    return Answered(sent, Error(ErrorCode::kOutcomeUnknown, "503"));
  }
  // What comes twice is felt also where it is refused.
  if (sent->unheard == Fault::kDuplicate) CountFor(*sent, Fault::kDuplicate);
  Answer answer = Apply(sent->origin, sent->request);
  if (answer && sent->unheard == Fault::kLateWrite) {
    CountFor(*sent, Fault::kLateWrite);
  }
  if (error) {
    CountFor(*sent, Fault::kAppliedError);
    answer = Error(ErrorCode::kOutcomeUnknown, "504");
  }
  Answered(sent, std::move(answer));
}

void ApiService::Answered(const Sent& sent, Answer answer) {
  Link& way = link(sent->origin.node);
  const bool silent = way.partitioned || way.half_open;
  if (silent || scene_->chance.Permille(way.reply_lost)) {
    if (!sent->reply) return;
    scene_->Count(way.partitioned ? Fault::kPartition
                  : way.half_open ? Fault::kHalfOpen
                                  : Fault::kReplyLost);
    if (sent->request.kind == RequestKind::kRelease) {
      scene_->Count(Fault::kReleaseAnswerLost);
    }
    return;
  }
  AnswerIn(Trip(way), sent, std::move(answer));
}

Answer ApiService::Apply(const Origin& origin, const Request& request) {
  ApiServerModel& model = lease(origin.lease);
  if (request.kind == RequestKind::kRead) {
    return Read(origin.node, origin.lease);
  }
  const std::string before =
      model.lease() ? model.lease()->document : std::string();
  Answer answer = model.Put(request.write);
  if (!answer) {
    if (answer.error().code == ErrorCode::kConflict) {
      scene_->Count(Fault::kConflict);
    }
    return answer;
  }
  if (request.write.dry_run) return answer;
  if (request.write.runs && request.write.runs->size() > kMaxRunsKept) {
    scene_->Count(Condition::kOldRecords);
  }
  Applied applied;
  applied.at = scene_->now();
  applied.node = origin.node;
  applied.lease = origin.lease;
  applied.process = origin.process;
  applied.kind = request.kind;
  applied.generation = request.write.generation.value_or(0);
  applied.mark = request.write.write;
  applied.holder = request.write.holder;
  applied.created = answer->created;
  applied.document_kept = answer->created || request.write.document == before;
  if (request.kind == RequestKind::kAcquire) {
    if (link(origin.node).distance > Duration{0}) {
      scene_->Count(Condition::kFarPod);
    }
    terms_[static_cast<std::size_t>(origin.lease)].push_back(
        AcquiredTerm{applied.holder, applied.generation});
  }
  scene_->history.applied.push_back(std::move(applied));
  TellWatches(origin.lease);
  return answer;
}

int ApiService::TermOf(int lease, const std::string& holder,
                       std::int64_t generation) const {
  const auto& terms = terms_[static_cast<std::size_t>(lease)];
  for (std::size_t i = terms.size(); i > 0; --i) {
    if (terms[i - 1].generation == generation &&
        terms[i - 1].holder == holder) {
      return static_cast<int>(i);
    }
  }
  return 0;
}

}  // namespace tenure::sim
