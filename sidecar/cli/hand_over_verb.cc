// `tenure hand-over` writes a handover request on a Lease, and waits for the
// next holder. The request names the generation, so it ends only that term.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/admin/admin_client.h"
#include "sidecar/cli/verbs.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/kubernetes/kube/lease_client.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/pause.h"
#include "sidecar/support/os/signals.h"

namespace tenure::cli {
namespace {

using config::FlagSpec;

std::vector<FlagSpec> HandOverFlags() {
  std::vector<FlagSpec> flags{
      {"lease", 'l', "NAME", "Which lease; also TENURE_LEASE.",
       "none; it must be given"},
      {"to", 0, "POD", "Which pod is to have it.",
       "any other that waits for it"}};
  std::ranges::move(admin::ClusterFlags(), std::back_inserter(flags));
  flags.push_back(
      config::TimeoutFlag("How long to wait for the new holder.", "1m"));
  return flags;
}

class HandOverCommand {
 public:
  HandOverCommand(admin::AdminClient* client, std::string to, Duration limit)
      : client_(client),
        lease_(client->lease()),
        to_(std::move(to)),
        end_{os::ReadClocks().instant, limit} {}

  int Run() {
    LeaseRecord before;
    const Result<void> asked = client_->Annotate(
        kHandOverAnnotation,
        [&](const LeaseRecord& now) -> Result<std::optional<std::string>> {
          before = now;
          if (PodOf(now.holder) == to_ || !WrittenByHolder(now) ||
              !now.generation) {
            return Fail(ErrorCode::kRefused, "");
          }
          return *now.generation + (to_.empty() ? "" : " " + to_);
        });
    if (asked) return AwaitNext(before);
    if (!asked.error().message.empty()) {
      return config::Refuse(asked.error().message,
                            admin::CodeForError(asked.error()));
    }
    return ExplainNoRequest(before);
  }

 private:
  int ExplainNoRequest(const LeaseRecord& record) const {
    const std::string holder(PodOf(record.holder));
    if (!record.paused.empty()) {
      return config::Refuse(WhyNot(record, record), kExitStandby);
    }
    if (holder.empty()) {
      return config::Refuse("nobody holds lease " + lease_, kExitStandby);
    }
    if (holder == to_) {
      std::printf("%s holds lease %s already\n", to_.c_str(), lease_.c_str());
      return kExitOk;
    }
    return config::Refuse("the holder of lease " + lease_ + ", " + holder +
                              ", is not a Tenure sidecar and would not heed it",
                          kExitUsage);
  }

  int AwaitNext(const LeaseRecord& before) {
    while (true) {
      const Result<kube::NamedLease> read = client_->ReadLease();
      const LeaseRecord* const now = read ? &read->record : nullptr;
      if (now != nullptr && !now->holder.empty() &&
          (now->holder != before.holder ||
           now->generation != before.generation)) {
        return PrintNewHolder(std::string(PodOf(now->holder)),
                              now->generation.value_or("unknown"),
                              now->holder == before.holder);
      }
      const std::vector<int> signals = signals_.Take();
      const auto stop = std::ranges::find_if(signals, &os::EndsPrograms);
      if (stop != signals.end()) return Withdraw("", kExitSignal + *stop);
      if (end_.Passed(os::ReadClocks().instant)) {
        if (now == nullptr) {
          return Withdraw(read.error().message,
                          admin::CodeForError(read.error()));
        }
        return Withdraw(WhyNot(before, *now), kExitNotInTime);
      }
      if (now != nullptr && next_progress_.Passed(os::ReadClocks().instant)) {
        config::PrintProblem(WhyNot(before, *now) + "; waiting for it");
        next_progress_ =
            Deadline{os::ReadClocks().instant, std::chrono::minutes(1)};
      }
      os::Pause(std::chrono::milliseconds(250));
    }
  }

  std::string WhyNot(const LeaseRecord& before, const LeaseRecord& now) const {
    const std::string lease = "lease " + lease_;
    if (!now.paused.empty()) return lease + " is paused: " + now.paused;
    if (now.holder.empty()) return lease + " is free, and no pod has taken it";
    const std::string holder(PodOf(now.holder));
    if (now.renew_time == before.renew_time) {
      return holder + " has not renewed " + lease +
             " since: it hears of this at its next renewal, and gives it up "
             "when its application's last answer has run out. If it has died, "
             "others take it once it has expired";
    }
    return holder + " still holds " + lease +
           ": it finishes the work that runs under `tenure exec`, or waits "
           "until a client has left its term (at most --hand-over-timeout) or "
           "its last answer has run out. If that work "
           "never ends by itself, delete the pod";
  }

  // Withdraws the request, because it would keep new work from beginning.
  int Withdraw(const std::string& why, int code) {
    const Result<void> ended = client_->RemoveAnnotation(kHandOverAnnotation);
    const std::string rest =
        ended ? "the handover request was withdrawn; the lease can still move "
                "if its holder was already releasing it"
              : "to withdraw the handover request: " +
                    client_->RemovalCommand(kHandOverAnnotation);
    return config::Refuse(why.empty() ? rest : why + "; " + rest, code);
  }

  int PrintNewHolder(const std::string& holder, const std::string& generation,
                     bool again) const {
    std::printf("%s holds lease %s now, generation %s\n", holder.c_str(),
                lease_.c_str(), generation.c_str());
    if (again) {
      return config::Refuse("that is the same pod: no other took it",
                            kExitStandby);
    }
    if (to_.empty() || holder == to_) return kExitOk;
    return config::Refuse(
        to_ +
            " did not take it within 5 s; does it run a sidecar for this "
            "lease, and hold those that it needs before this one?",
        kExitStandby);
  }

  admin::AdminClient* const client_;
  const std::string lease_;
  const std::string to_;
  const Deadline end_;
  Deadline next_progress_{os::ReadClocks().instant, std::chrono::seconds(5)};
  os::SignalSource signals_;
};

}  // namespace

int RunHandOver(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, HandOverFlags(), &HandOverHelp, 0);
  if (!flags) return flags.error();
  const Result<Duration> limit = config::Timeout(*flags, "1m");
  if (!limit) return config::Refuse(limit.error().message, kExitUsage);
  auto client = admin::AdminClient::OpenToChange(
      *flags, call.environment,
      std::min<Duration>(*limit, std::chrono::seconds(5)));
  if (!client) return client.error();
  os::TakeSignals();
  return HandOverCommand(&*client, config::FlagValue(*flags, "to", ""), *limit)
      .Run();
}

config::VerbHelp HandOverHelp() {
  return config::HelpText(
      "hand-over --lease NAME [--to POD] [FLAGS]",
      "Asks a live holder to give its lease to another pod, and waits until\n"
      "that pod holds it. Commands under `tenure exec` finish first, and no\n"
      "new one starts. A client library's open term is told to stop, and gets\n"
      "up to the sidecar's --hand-over-timeout to do so. An application that\n"
      "polls keeps the lease until its last response has expired.\n"
      "\n"
      "It needs a kubeconfig that may get and update Leases. For a dead\n"
      "holder, use `tenure free`. In the holder's own pod, `tenure release`\n"
      "needs no kubeconfig, but fails instead of waiting for a command.\n"
      "\n"
      "Exits with 0 once the other pod holds the lease; 1 if nobody held it,\n"
      "or a pod other than POD took it; 75 after --timeout; 69 if the API\n"
      "server does not respond, 77 if it denies a request, 78 if no cluster\n"
      "is configured, 64 for wrong usage.\n",
      HandOverFlags(), "  tenure hand-over --lease billing --to billing-1\n");
}

}  // namespace tenure::cli
