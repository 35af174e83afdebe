#include "sidecar.h"

#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <thread>
#include <utility>

namespace tenure {
namespace {

// Between questions while not held and nothing comes.
constexpr std::chrono::seconds kUnheard(20);
constexpr std::chrono::milliseconds kReopenAfter(500);
constexpr int kMostWatches = 4;  // for one lease
constexpr std::size_t kLargestReason = 300;
constexpr char kNoAnswer[] = "no answer within a second";

}  // namespace

std::string Digits(const std::string& document, const std::string& key,
                   const char* end, std::size_t most) {
  const std::size_t at = document.find(key);
  if (at == std::string::npos) return "";
  const std::size_t first = at + key.size();
  const std::size_t last = document.find_first_not_of("0123456789", first);
  if (last == std::string::npos || last - first > most) return "";
  if (document.find_first_of(end, last) != last) return "";
  return document.substr(first, last - first);
}

std::string Text(const std::string& document, const std::string& key,
                 std::size_t most) {
  std::string text;
  std::size_t at = document.find(key);
  if (at == std::string::npos) return text;
  for (at += key.size(); at < document.size() && text.size() < most; ++at) {
    if (document[at] == '"') break;
    if (document[at] == '\\' && at + 1 < document.size()) ++at;
    text += document[at];
  }
  return text;
}

std::vector<std::string> Objects(const std::string& document) {
  std::vector<std::string> all;
  for (std::size_t at = 0; at != std::string::npos;) {
    const std::size_t next = document.find(R"({")", at + 1);
    all.push_back(document.substr(at, next - at));
    at = next;
  }
  return all;
}

std::string Variable(const char* name, const std::string& otherwise) {
  const char* value = std::getenv(name);
  return value != nullptr && *value != '\0' ? value : otherwise;
}

namespace {

// Where `tenure run` puts it. No second path is tried: another sidecar may be
// there.
std::string UsualSocket() {
  const bool in_pod = !Variable("KUBERNETES_SERVICE_HOST", "").empty();
  const std::string named = Variable("TENURE_STATUS_SOCKET", "");
  if (!in_pod && !named.empty()) {
    if (named == "none") return "/dev/null";
    return named.front() == '/' ? named : "./" + named;
  }
  std::string folder = "/run";
  if (!in_pod && geteuid() != 0) {
    const std::string home = Variable("HOME", "");
    if (!home.empty()) folder = home + "/.local/state";
    folder = Variable("XDG_STATE_HOME", folder);
  }
  const std::string instance = Variable("TENURE_INSTANCE", "");
  const std::string name = instance.empty() ? "tenure" : "tenure-" + instance;
  return Variable("XDG_RUNTIME_DIR", folder) + "/tenure/" + name + ".sock";
}

}  // namespace

Sidecar::Sidecar(const std::string& lease, std::string address)
    : address_(address.empty() ? Variable("TENURE_SOCKET", UsualSocket())
                               : std::move(address)),
      lease_(lease),
      query_(lease.empty() ? "" : "?lease=" + lease) {}

std::string Sidecar::Request(const std::string& path,
                             std::string headers) const {
  return RequestText("GET " + path + query_, std::move(headers));
}

std::string RequestText(const std::string& line, std::string headers) {
  // Under `tenure exec`, the response binds the sidecar only while the command
  // runs.
  if (const char* work = std::getenv("TENURE_GENERATION")) {
    headers +=
        "Tenure-Work: " + std::to_string(std::strtoll(work, nullptr, 10)) +
        "\r\n";
  }
  return line + " HTTP/1.1\r\nHost: localhost\r\n" + headers +
         "Accept: application/json\r\nConnection: close\r\n\r\n";
}

Claim Patiently(const std::function<Claim()>& request) {
  const BootTime began = SinceBoot();
  const Claim claim = request();
  // A request outlasts its timeout only if this process was stalled. Then any
  // answer is old, and a timeout is not the sidecar's fault.
  return SinceBoot() - began > kAnswerWithin + kStalled ? request() : claim;
}

Claim Sidecar::Ask(const std::string& headers) const {
  const auto request = [&] {
    return Patiently([&] { return Exchange(headers); });
  };
  return SharedQuery::For(address_ + query_ + "\n" + headers)
      ->Ask(request, BootTime::max())
      .value_or(Claim());
}

Claim Sidecar::Exchange(const std::string& headers) const {
  const BootTime asked = SinceBoot();  // before asking: answers are slow (S1)
  // One deadline for all of it: what comes byte by byte is no answer.
  const BootTime deadline = asked + kAnswerWithin;
  const std::optional<HttpAnswer> answer = HttpExchange(
      address_, Request("/v1/generation", headers), deadline, nullptr);
  if (answer) return Read(*answer, asked, "identity");
  Claim none;
  none.why_ =
      SinceBoot() >= deadline ? kNoAnswer : "no sidecar answers at " + address_;
  return none;
}

Claim Sidecar::Read(const HttpAnswer& answer, BootTime asked,
                    const std::string& holder_field) {
  Claim claim;
  if (answer.status != 200) {
    claim.status_ = answer.status;
    if (answer.status == 409) {
      claim.why_ = "standby";
    } else if (answer.status == 503) {
      claim.why_ = "uncertain";
    } else {
      claim.why_ = "the sidecar answered " + std::to_string(answer.status);
      const std::string reason =
          Text(answer.body, "\"error\":\"", kLargestReason);
      if (!reason.empty()) claim.why_ += ": " + reason;
    }
    return claim;
  }
  const std::string generation =
      Digits(answer.body, "\"generation\":\"", "\"", 16);
  const std::string left = Digits(answer.body, "\"toRenewBy\":", ",}", 9);
  const std::string holder =
      Text(answer.body, "\"" + holder_field + "\":\"", kLargestAnswer);
  if (generation.empty() || generation[0] == '0' || left.empty() ||
      holder.empty()) {
    claim.why_ = "the answer was not understood";
    return claim;
  }
  claim.generation_ = std::stoll(generation);
  claim.holder_ = holder;
  claim.lease_ = Text(answer.body, "\"lease\":\"", kLargestAnswer);
  claim.until_ = asked + std::chrono::milliseconds(std::stoll(left));
  claim.why_ = "past the time it was told";
  return claim;
}

void Sidecar::Follow(const std::function<bool(const Claim&)>& give) const {
  Cues cues(this);
  for (Claim claim = Ask(); give(claim); claim = Ask()) {
    cues.Wait(claim.generation_ == 0 ? BootTime(kUnheard) : claim.Left());
  }
}

void Cues::Wait(BootTime at_most) {
  const BootTime deadline = SinceBoot() + at_most;
  if (!stream_) {
    if (lost_) {
      std::this_thread::sleep_for(std::min<BootTime>(kReopenAfter, at_most));
    }
    auto shared = SharedQuery::For(sidecar_->address_ + sidecar_->query_);
    if (!shared->TakePermit(kMostWatches)) {
      lost_ = true;  // the caller polls
      return;
    }
    permit_ = std::move(shared);
    stream_.emplace(sidecar_->address_, sidecar_->Request("/v1/watch"),
                    SinceBoot() + std::min<BootTime>(kAnswerWithin, at_most),
                    /*wake=*/nullptr, /*lasting=*/true);
  }
  std::string cue;
  if (stream_->Read(deadline, &cue) != Connection::Heard::kEnd) return;
  Close();
  lost_ = true;
}

void Cues::Close() {
  stream_.reset();
  if (permit_) permit_->ReturnPermit();
  permit_.reset();
}

}  // namespace tenure
