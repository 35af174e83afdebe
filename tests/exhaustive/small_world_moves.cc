// What each move does.
#include <utility>

#include "sidecar/support/base/check.h"
#include "tests/exhaustive/small_world.h"

namespace tenure::exhaustive {
namespace {

using std::chrono::seconds;

constexpr Duration kStep = seconds(3);  // more than a leap second

RequestDone Failed(const Request& request) {
  return {request.id, std::unexpected(StoreError{ErrorCode::kOutcomeUnknown,
                                                 "broken", Duration{0}})};
}

// A time stamp only hints at when to read: with it each age of a record would
// be another state. A release needs one, as its signature.
LeaseWrite WithoutStamp(LeaseWrite write) {
  write.renew_time.reset();
  if (write.released) write.renew_time = WallTime{std::chrono::years(1'000)};
  return write;
}

}  // namespace

SmallWorld::Broken SmallWorld::Make(const Move& move) {
  if (IsEvent(move.choice)) ++events_;
  late_.reset();
  if (move.choice == Choice::kWait) return Pass(move.quarters);
  if (move.choice >= Choice::kDelete) return MakeByPeople(move.choice);
  if (move.choice > Choice::kDryRun) return MakeForNode(move);
  if (Broken broken = Send(move.node, move.choice)) return broken;
  return move.answered ? Deliver(move.node) : Broken();
}

SmallWorld::Broken SmallWorld::MakeForNode(const Move& move) {
  const int i = move.node;
  Node& node = At(i);
  switch (move.choice) {
    case Choice::kApply:
      return Apply(i, &*node.flight);
    case Choice::kDeliver:
    case Choice::kAnswer:
      return Deliver(i);
    case Choice::kLand:
      return Land(i);
    case Choice::kStepDown:
      node.kernel->StepDown(EndReason::kReleased, false);
      break;
    case Choice::kBreak:
      Break(i);
      break;
    case Choice::kTell:
      Tell(i);
      break;
    case Choice::kFresh:
      node.kernel->OnOtherRead(*server_.lease());
      break;
    case Choice::kRestart:
      ++restarts_;
      Start(i);
      break;
    case Choice::kStep:
      node.wall_ahead += kStep;
      node.kernel->PassTime(Now(i), false);
      break;
    default:
      MakeByApplication(i, move.choice);
  }
  return Publish(i);
}

void SmallWorld::MakeByApplication(int index, Choice choice) {
  Node& node = At(index);
  LeaseKernel& kernel = *node.kernel;
  const std::int64_t generation = kernel.term().generation;
  const Moment now = Now(index);
  switch (choice) {
    case Choice::kAsk:
      node.relies = {now.instant,
                     CertaintyAt(node.grounds, now).until_renew_by};
      kernel.OnAsked({now.instant, true});
      break;
    case Choice::kStopped:
      node.relies = {};
      node.client_term = 0;
      kernel.ConfirmStopped(generation);
      break;
    case Choice::kWork:
      node.work = true;
      node.work_generation = generation;
      kernel.RegisterWork(generation, {});
      break;
    case Choice::kDone:
      node.work = false;
      kernel.UnregisterWork(std::exchange(node.work_generation, 0), {});
      break;
    case Choice::kEnter:
      node.client_term = generation;
      kernel.OpenClientTerm(generation, "client");
      break;
    case Choice::kLeave:
      kernel.CloseClientTerm(std::exchange(node.client_term, 0), "client");
      break;
    default:
      CHECK(choice == Choice::kFloor);
      kernel.RaiseFloor(generation);
  }
}

SmallWorld::Broken SmallWorld::Send(int index, Choice choice) {
  Node& node = At(index);
  const Entropy entropy{static_cast<std::uint64_t>(index), ++entropy_};
  Annotations annotations;
  annotations.note_silence = choice == Choice::kNoteSilence;
  auto request =
      node.kernel->Send(kRequestKinds[static_cast<std::size_t>(choice)],
                        entropy, Duration::max(), annotations);
  if (!request) return "S12: " + request.error().message;
  if (Broken broken = CheckRequest(index, *request, entropy)) return broken;
  node.flight = Flight{std::move(*request), Now(index), std::nullopt};
  return std::nullopt;
}

SmallWorld::Broken SmallWorld::Deliver(int index) {
  Node& node = At(index);
  if (!node.flight->answer) {
    if (Broken broken = Apply(index, &*node.flight)) return broken;
  }
  RequestDone done{node.flight->request.id, *node.flight->answer};
  if (node.flight->request.kind == RequestKind::kRead)
    SettleByRead(index, done.result);
  node.flight.reset();
  node.kernel->OnResponse(done);
  late_ = Late{index, std::move(done)};
  return Publish(index);
}

SmallWorld::Broken SmallWorld::Publish(int index) {
  Node& node = At(index);
  node.grounds = node.kernel->Grounds();
  DropOldGrant(&node);
  if (node.unknown) Count(Rule::kTheUnknownIsReadFirst);
  return CheckAnswers();
}

void SmallWorld::Break(int index) {
  Node& node = At(index);
  const Flight flight = *std::exchange(node.flight, std::nullopt);
  if (!flight.answer && flight.request.kind != RequestKind::kRead) {
    node.lost = flight;
  }
  if (flight.request.write.generation) {
    node.unknown = flight.request.kind;
    node.unknown_sent = flight.sent;
  }
  node.kernel->OnResponse(Failed(flight.request));
  if (flight.answer) {
    late_ = Late{index, {flight.request.id, *flight.answer}};
  }
  DropDeadLetters();
}

SmallWorld::Broken SmallWorld::Land(int index) {
  Flight flight = *std::exchange(At(index).lost, std::nullopt);
  Broken broken = Apply(index, &flight);
  return broken ? broken : CheckAnswers();
}

// S5: only a Lease that can be read, or its absence, settles what is unknown.
void SmallWorld::SettleByRead(int index, const sim::Answer& answer) {
  const bool settles = answer ? answer->record.unreadable.empty()
                              : answer.error().code == ErrorCode::kNotFound;
  if (settles) At(index).unknown.reset();
}

// An event settles no acquisition that could still give a claim, except by
// showing that there is no Lease; of other writes it settles that another's
// came first, and what nothing is claimed from, their term being over.
void SmallWorld::Tell(int index) {
  Node& node = At(index);
  if (!server_.lease()) {
    node.unknown.reset();
    node.kernel->OnAbsent();
    return;
  }
  const bool anothers =
      !server_.lease()->write.starts_with(node.identity + ":");
  node.kernel->OnWatchEvent(*server_.lease());
  if ((anothers || !node.kernel->holding()) && !MayHold(index))
    node.unknown.reset();
}

SmallWorld::Broken SmallWorld::MakeByPeople(Choice choice) {
  if (choice == Choice::kDelete) {
    server_.Delete();
  } else {
    server_.EditByHand([choice](LeaseRecord* record) {
      if (choice == Choice::kRelabel) record->document += "label ";
      if (choice == Choice::kEmpty) record->holder.clear();
      if (choice == Choice::kShorten) record->duration_seconds = 1;
      if (choice == Choice::kForeign) {
        record->holder = "foreign";
        record->duration_seconds = 3;
      }
      if (choice == Choice::kBlind) {
        record->holder.clear();
        record->duration_seconds = 1;
      }
    });
  }
  DropDeadLetters();
  return CheckAnswers();
}

SmallWorld::Broken SmallWorld::Apply(int index, Flight* flight) {
  if (flight->request.kind == RequestKind::kRead) {
    flight->answer = server_.Get();
    return std::nullopt;
  }
  const std::string document =
      server_.lease() ? server_.lease()->document : std::string();
  flight->answer = server_.Put(WithoutStamp(flight->request.write));
  if (!*flight->answer || flight->request.write.dry_run) return std::nullopt;
  Broken broken = CheckApplied(index, *flight, document);
  DropDeadLetters();
  return broken;
}

// No term can come any more of a write that nothing shows.
void SmallWorld::DropOldGrant(Node* node) const {
  const bool answered = node->flight && node->flight->answer;
  if (!node->grounds.term && !answered) node->overtaken = Grant{};
  const bool shown = answered || (server_.lease() &&
                                  server_.lease()->write == node->granted.mark);
  if (!node->grounds.term && !shown) node->granted = Grant{};
}

// A given-up write that was overtaken can land no more. The history of the
// server is for watches of another kind.
void SmallWorld::DropDeadLetters() {
  server_.Compact();
  for (int i = 0; i < count_; ++i) DropOldGrant(&At(i));
  for (int i = 0; i < count_; ++i) {
    std::optional<Flight>& lost = At(i).lost;
    if (!lost) continue;
    const LeaseWrite& write = lost->request.write;
    const bool create = write.resource_version.empty();
    const bool can_land =
        create
            ? true
            : server_.lease() && server_.lease()->uid == write.uid &&
                  server_.lease()->resource_version == write.resource_version;
    if (!can_land || write.dry_run) lost.reset();
  }
}

}  // namespace tenure::exhaustive
