#include "lab/drill/writer.h"

#include <poll.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "lab/drill/event.h"
#include "lab/drill/line_stream.h"
#include "lab/drill/store_message.h"
#include "sidecar/core/status/lease_status.h"
#include "sidecar/support/http/client.h"
#include "sidecar/support/http/json.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::drill {
namespace {

using Kind = DrillEventKind;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kBetweenWrites = milliseconds(150);
// An adapter may have a runtime to start, on a machine that is busy.
constexpr Duration kWriteLimit = seconds(30);
constexpr Duration kNewsLimit = seconds(5);
// Silence of a sidecar is a no (client-protocol.md, rule 2).
constexpr Duration kCheckLimit = seconds(1);
constexpr int kMostRaises = 5;

class Writer {
 public:
  Writer(const WriterOptions& options, const WriterGrant& grant,
         LineStream drill)
      : options_(options),
        grant_(grant),
        drill_(std::move(drill)),
        store_(options.store),
        sidecar_({grant.status_socket}) {}

  int Run() {
    DrillEvent started = Event(Kind::kStarted);
    started.pid = ::getpid();
    Tell(started);
    if (options_.fenced && !Raise()) return 1;
    while (drill_.fd() >= 0) {
      WaitForOrder();
      if (!MayWrite()) {
        Withhold();
        continue;
      }
      withheld_ = false;
      ++writes_;
      if (order_ == kHoldOrder) StopHere();
      // However long ago the check was, the write is sent now. Only the fence
      // can refuse it.
      if (!Write()) return 1;
    }
    return 1;
  }

 private:
  DrillEvent Event(Kind kind) const {
    DrillEvent event;
    event.at = os::ReadClocks().instant.boot;
    event.who = options_.name;
    event.kind = kind;
    event.generation = grant_.generation;
    return event;
  }

  void Tell(const DrillEvent& event) {
    if (drill_.fd() >= 0)
      std::ignore = drill_.Write(EventLine(event), kNewsLimit);
  }

  std::string WriteId() const {
    return options_.name + "-" + std::to_string(grant_.generation) + "-" +
           std::to_string(writes_);
  }

  // A new holder raises the token before its first write, so that the store
  // refuses the old one from now on.
  bool Raise() {
    StoreRequest request = Request(StoreRequest::Op::kRaise);
    for (int i = 0; i < kMostRaises; ++i) {
      request.id = options_.name + "-" + std::to_string(grant_.generation) +
                   "-raise-" + std::to_string(i);
      const auto outcome = Ask(request);
      if (outcome == StoreOutcome::kAccepted) return true;
      if (outcome == StoreOutcome::kRefused) {
        if (last_token_ < grant_.generation) {
          Trouble("the store refused a raise to " +
                  std::to_string(grant_.generation) + ", and knows only " +
                  std::to_string(last_token_) +
                  ": does it compare them as text, or have too few bits?");
        }
        return false;
      }
      WaitForOrder();
    }
    Trouble("the store did not answer a raise");
    return false;
  }

  // Returns false if the outcome is still unknown after one retry.
  bool Write() {
    StoreRequest request = Request(StoreRequest::Op::kWrite);
    request.id = WriteId();
    request.value = "write " + std::to_string(writes_) + " of " +
                    options_.name + " under " +
                    std::to_string(grant_.generation);
    request.fenced = options_.fenced;
    const StoreOutcome first = order_ == kHoldInTransactionOrder
                                   ? StopBeforeCommit(request)
                                   : Ask(request);
    if (first != StoreOutcome::kUnknown) return true;
    // Retry with the same id, so that the store applies the write only once.
    if (Ask(request) != StoreOutcome::kUnknown) return true;
    Trouble("the store did not answer a write");
    return false;
  }

  StoreRequest Request(StoreRequest::Op op) const {
    StoreRequest request;
    request.op = op;
    request.resource = options_.resource;
    request.token = grant_.generation;
    request.holder = grant_.holder;
    return request;
  }

  DrillEvent Try(const StoreRequest& request) const {
    DrillEvent event = Event(Kind::kTry);
    event.op = StoreOpName(request.op);
    event.id = request.id;
    return event;
  }

  StoreOutcome Ask(const StoreRequest& request) {
    const DrillEvent event = Try(request);
    Tell(event);
    return Report(event, store_.Ask(request, kWriteLimit));
  }

  // Begins the write, stops, and commits when resumed. The write counts as
  // tried at its commit, so a commit that succeeds after a takeover is stale.
  StoreOutcome StopBeforeCommit(StoreRequest request) {
    request.pause = true;
    DrillEvent event = Try(request);
    const StoreAnswer begun = store_.Ask(request, kWriteLimit);
    if (begun.result != StoreAnswer::Result::kPaused) {
      Tell(event);
      return Report(event, begun);
    }
    StopHere();
    event = Try(request);
    Tell(event);
    return Report(event,
                  store_.Ask(Request(StoreRequest::Op::kCommit), kWriteLimit));
  }

  // Tells the drill the answer to the attempt `event`.
  StoreOutcome Report(DrillEvent event, const StoreAnswer& answer) {
    event.at = os::ReadClocks().instant.boot;
    TakeAnswer(answer, &event);
    last_token_ = answer.token;
    last_error_ = answer.error;
    Tell(event);
    return event.outcome;
  }

  void Trouble(const std::string& what) {
    DrillEvent event = Event(Kind::kTrouble);
    event.text = last_error_.empty() ? what : what + ": " + last_error_;
    Tell(event);
  }

  // Between two writes.
  void WaitForOrder() {
    if (!os::Poll(drill_.fd(), POLLIN, kBetweenWrites)) return;
    order_ = drill_.Take().value_or(order_);
  }

  // As any application would ask: is my generation held?
  bool MayWrite() {
    if (!sidecar_.Send({"/v1/generation"})) return false;
    while (true) {
      if (!os::Poll(sidecar_.fd(), POLLIN, kCheckLimit)) {
        sidecar_.Close();
        return false;
      }
      const auto got = sidecar_.Receive();
      if (!got) continue;
      if (!*got || (*got)->status != 200) return false;
      const auto said = status::ReadStatus((*got)->body);
      return said && said->generation == grant_.generation;
    }
  }

  void Withhold() {
    if (!std::exchange(withheld_, true)) Tell(Event(Kind::kWithheld));
  }

  void StopHere() {
    order_.clear();
    DrillEvent event = Event(Kind::kHolding);
    event.id = WriteId();
    Tell(event);
    ::raise(SIGSTOP);
  }

  const WriterOptions& options_;
  const WriterGrant& grant_;
  LineStream drill_;
  StoreClient store_;
  http::Client sidecar_;
  std::string last_error_;
  std::int64_t last_token_ = 0;
  int writes_ = 0;
  bool withheld_ = false;
  std::string order_;  // the drill's, until it is carried out
};

}  // namespace

std::string WriterOptionsText(const WriterOptions& options) {
  const nlohmann::json text = {{"name", options.name},
                               {"news", options.news_socket},
                               {"store", options.store},
                               {"resource", options.resource},
                               {"fenced", options.fenced}};
  return http::JsonText(text);
}

Result<WriterOptions> ReadWriterOptions(std::string_view text) {
  try {
    const auto given = http::JsonOrNull(text);
    return WriterOptions{given.at("name"), given.at("news"), given.at("store"),
                         given.at("resource"), given.at("fenced")};
  } catch (const nlohmann::json::exception&) {
    return Fail(ErrorCode::kInvalidArgument,
                "expected what tenure drill gives its writers, found something "
                "else");
  }
}

int RunDrillWriter(const WriterOptions& options, const WriterGrant& grant) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): one thread
  std::signal(SIGPIPE, SIG_IGN);
  // NOLINTNEXTLINE(concurrency-mt-unsafe): one thread
  std::signal(SIGTERM, SIG_IGN);
  auto drill = LineStream::Connect(options.news_socket);
  if (!drill) {
    std::fprintf(stderr, "tenure: %s\n", drill.error().message.c_str());
    return 1;
  }
  return Writer(options, grant, *std::move(drill)).Run();
}

}  // namespace tenure::drill
