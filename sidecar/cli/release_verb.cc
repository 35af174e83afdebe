// `tenure release`: gives the lease up, so that another may hold it at once.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <expected>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/cli/verbs.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/sidecar_address.h"
#include "sidecar/config/sidecar_answer.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/core/authority/kernel/generation.h"
#include "sidecar/core/status/lease_status.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/http/client.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/pause.h"

namespace tenure::cli {
namespace {

// The shortest wait for an answer, also when the time is nearly over, so that a
// running sidecar can answer.
constexpr Duration kLeast = std::chrono::milliseconds(250);

std::vector<config::FlagSpec> ReleaseFlags() {
  return {
      {"generation", 'g', "N", "Release only if this generation is held.",
       "the one that is held now"},
      {"lease", 'l', "NAME", "Which lease, if the sidecar has several.",
       "the only one"},
      {"control-socket", 0, "PATH",
       "The sidecar's control socket; also TENURE_CONTROL_SOCKET.",
       "same as for `tenure run`"},
      config::InstanceFlag(),
      config::TimeoutFlag("How long to wait for the release.", "10s"),
  };
}

std::string FirstLine(const std::string& text) {
  return text.substr(0, text.find('\n'));
}

// One release, from the question for the generation to its end.
class Releasing {
 public:
  explicit Releasing(config::Question question)
      : question_(std::move(question)),
        end_{os::ReadClocks().instant, question_.limit} {}

  // `generation` may be empty. The exit code.
  int Run(std::string generation) {
    if (generation.empty()) {
      std::expected<std::string, int> held = HeldNow();
      if (!held) return held.error();
      generation = *held;
    }
    const std::string& query = question_.query;
    const Result<http::Answer> got = http::Ask(
        question_.address,
        {.target = "/v1/release" + (query.empty() ? "?" : query + "&") +
                   "generation=" + generation,
         .method = "POST",
         .accept = "text/plain"},
        Left());
    if (!got) return config::Refuse(got.error().message, kExitUnreachable);
    if (got->status != 200) return Answered(*got);
    return AwaitEnd(generation);
  }

 private:
  std::expected<std::string, int> HeldNow() const {
    const Result<http::Answer> got = http::Ask(
        question_.address,
        {.target = "/v1/generation" + question_.query, .accept = "text/plain"},
        Left());
    if (!got) {
      return std::unexpected(
          config::Refuse(got.error().message, kExitUnreachable));
    }
    std::string text = FirstLine(got->body);
    if (got->status != 200) return std::unexpected(Answered(*got));
    if (!ParseGeneration(text)) {
      return std::unexpected(config::Refuse(
          "the answer is no generation; is this a sidecar?", kExitUnreachable));
    }
    return text;
  }

  // Prints why the release was refused, and gives the exit code.
  static int Answered(const http::Answer& got) {
    const std::string text = "not released: " + FirstLine(got.body);
    switch (got.status) {
      case 409:
        return config::Refuse(text, kExitStandby);
      case 503:
        return config::Refuse(text, kExitUncertain);
      case 400:
      case 404:
        return config::Refuse(text, kExitUsage);
      default:
        return config::Refuse(text, kExitUnreachable);
    }
  }

  // Why the release is not complete; "" if it is. The term ends when the
  // release is sent, but until the API server confirms it the Lease names this
  // sidecar, and nobody else may take it.
  static std::string Rest(const config::SidecarAnswer& answer,
                          const std::string& generation) {
    const Result<status::LeaseStatus> now = answer.summary.OneLease();
    // Several slots: none of them is held any more.
    if (!now) return "";
    if (now->certainty == Certainty::kHeld) {
      return std::to_string(now->generation) == generation ? "still held" : "";
    }
    if (now->certainty == Certainty::kStandby && now->holder != now->identity) {
      return "";
    }
    return "the API server has not confirmed it; others can take the lease "
           "when it does, or when the lease expires";
  }

  int AwaitEnd(const std::string& generation) const {
    std::string rest = "still held";
    while (Left() > Duration{0}) {
      const Result<config::SidecarAnswer> got = config::AskSidecar(
          question_.address, "/v1/generation" + question_.query,
          std::max(Left(), kLeast), "Tenure-Look: yes");
      if (!got) return config::Refuse(got.error().message, kExitUnreachable);
      rest = Rest(*got, generation);
      if (rest.empty()) {
        std::printf("released generation %s\n", generation.c_str());
        return kExitOk;
      }
      os::Pause(std::min<Duration>(std::chrono::milliseconds(20), Left()));
    }
    return config::Refuse(
        "generation " + generation + " was not released in time: " + rest,
        kExitNotInTime);
  }

  Duration Left() const { return end_.Remaining(os::ReadClocks().instant); }

  const config::Question question_;
  const Deadline end_;
};

}  // namespace

int RunRelease(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, ReleaseFlags(), &ReleaseHelp, 0);
  if (!flags) return flags.error();
  const std::string generation = config::FlagValue(*flags, "generation", "");
  if (flags->given.contains("generation")) {
    const Result<std::int64_t> number = ParseGeneration(generation);
    if (!number) {
      return config::Refuse("--generation: " + number.error().message,
                            kExitUsage);
    }
  }
  const Result<Duration> limit = config::Timeout(*flags, "10s");
  if (!limit) return config::Refuse(limit.error().message, kExitUsage);
  const Result<std::string> query = config::LeaseQuery(*flags);
  if (!query) return config::Refuse(query.error().message, kExitUsage);
  const Result<std::string> socket =
      config::ControlSocket(*flags, call.environment);
  if (!socket) return config::Refuse(socket.error().message, kExitUsage);
  return Releasing({{*socket, 0, "--control-socket"}, *query, *limit})
      .Run(generation);
}

config::VerbHelp ReleaseHelp() {
  return config::HelpText(
      "release [FLAGS]",
      "Makes this pod's sidecar give up its lease. Stop your work first: the\n"
      "release is refused while a command runs under `tenure exec`. To wait\n"
      "for that command, or from outside the pod, use `tenure hand-over`.\n"
      "\n"
      "Exits with 0 once released; 1 if it was not, because it is not held,\n"
      "another generation is, or work runs; 2 if the sidecar is uncertain; 75\n"
      "if the API server did not confirm it in time; 69 if no sidecar\n"
      "answers; 64 for wrong usage.\n",
      ReleaseFlags(), "  tenure release --generation 1042\n");
}

}  // namespace tenure::cli
