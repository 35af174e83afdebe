// `tenure free`: releases the lease of a dead holder.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/admin/admin_client.h"
#include "sidecar/admin/exited_pod.h"
#include "sidecar/admin/lease_list.h"
#include "sidecar/cli/verbs.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/core/authority/authority_options.h"
#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/authority/kernel/observation.h"
#include "sidecar/kubernetes/kube/api_client.h"
#include "sidecar/kubernetes/kube/lease_client.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/pause.h"

namespace tenure::cli {
namespace {

constexpr int kExitHolderAlive = 1;
constexpr Duration kFreePollInterval = std::chrono::seconds(1);
constexpr std::size_t kLongestPodName = 253;

std::vector<config::FlagSpec> FreeFlags() {
  std::vector<config::FlagSpec> flags{{"lease", 'l', "NAME",
                                       "Which lease; also TENURE_LEASE.",
                                       "none; it must be given"}};
  std::ranges::move(admin::ClusterFlags(), std::back_inserter(flags));
  flags.push_back(
      config::TimeoutFlag("How long to wait for the lease to expire.", "none"));
  return flags;
}

// Waits as a contender does (S9), unless the holder's pod has exited. The
// release is conditional on the version read, so it cannot follow a renewal.
class DeadHolderRelease {
 public:
  DeadHolderRelease(admin::AdminClient* client, Duration limit)
      : client_(client),
        label_("lease " + client->lease()),
        end_{os::ReadClocks().instant, limit} {}

  int Run() {
    std::optional<int> code = Attempt();
    while (!code) {
      os::Pause(kFreePollInterval);
      code = Attempt();
    }
    if (exempted_) RestoreGuard();
    return *code;
  }

 private:
  // The exit code, or nullopt to try again.
  std::optional<int> Attempt() {
    const Result<kube::NamedLease> lease = client_->ReadLease();
    if (!lease) return Failed(lease.error());
    if (const std::optional<int> code = Observe(lease->record)) return code;
    const Duration left = seen_.FreeIn(os::ReadClocks().instant);
    if (left == Duration{0} || HolderExited(lease->record)) {
      return Release(*lease);
    }
    const std::string wait = "nothing proves that the holder is dead, and " +
                             label_ + " expires in " + TimeText(left);
    if (end_.Passed(os::ReadClocks().instant)) {
      return config::Refuse("not released: " + wait, kExitNotInTime);
    }
    if (!std::exchange(announced_, true)) {
      config::PrintProblem(wait + "; waiting");
    }
    return std::nullopt;
  }

  // The exit code if the record leaves nothing to release.
  std::optional<int> Observe(const LeaseRecord& record) {
    if (!admin::IsTenures(record)) {
      return config::Refuse(label_ + " does not belong to Tenure", kExitUsage);
    }
    const bool first = seen_.presence() == Observation::Presence::kUnknown;
    const std::string before = seen_.record().holder;
    const Instant now = os::ReadClocks().instant;
    if (!seen_.See(record, now)) return std::nullopt;
    if (seen_.FreeIn(now) == Duration{0}) {
      std::printf("%s is free\n", label_.c_str());
      return kExitOk;
    }
    if (first || record.holder.empty()) return std::nullopt;
    const std::string pod = OneLine(PodOf(record.holder), kLongestPodName);
    if (record.holder != before) {
      std::printf("%s has acquired %s\n", pod.c_str(), label_.c_str());
      return kExitOk;
    }
    return config::Refuse(
        "not released: " + pod + " is alive and renews " + label_ +
            "; move it with `tenure hand-over`, or delete the pod",
        kExitHolderAlive);
  }

  bool HolderExited(const LeaseRecord& record) const {
    if (!WrittenByHolder(record)) return false;
    const Result<std::string> pod = kube::ResponseBody(
        "read the holder's pod",
        client_->api().Send("GET", "/api/v1/namespaces/" +
                                       client_->name_space() + "/pods/" +
                                       PercentEncoded(PodOf(record.holder))));
    return pod && admin::PodHasExited(*pod, record.holder);
  }

  // The guard policy judges a write by the stored Lease, so the exemption needs
  // a write of its own. The release removes it again.
  std::optional<int> Release(const kube::NamedLease& lease) {
    Result<void> done =
        client_->leases().Annotate(lease, kUnguardAnnotation, "yes");
    if (!done) return Failed(done.error());
    exempted_ = true;
    const Result<kube::NamedLease> exempt = client_->ReadLease();
    if (!exempt) return Failed(exempt.error());
    if (Changed(lease.record, exempt->record)) return std::nullopt;
    done = client_->leases().ForceRelease(*exempt);
    if (!done) return Failed(done.error());
    exempted_ = false;
    std::printf("released %s\n", label_.c_str());
    return kExitOk;
  }

  std::optional<int> Failed(const Error& error) const {
    if (error.code == ErrorCode::kConflict &&
        !end_.Passed(os::ReadClocks().instant)) {
      return std::nullopt;
    }
    return config::Refuse(error.message, admin::CodeForError(error));
  }

  void RestoreGuard() const {
    if (client_->RemoveAnnotation(kUnguardAnnotation)) return;
    config::PrintProblem("to restore the guard: " +
                         client_->RemovalCommand(kUnguardAnnotation));
  }

  admin::AdminClient* const client_;
  const std::string label_;
  const Deadline end_;
  Observation seen_{AuthorityOptions{}};
  bool announced_ = false;
  bool exempted_ = false;
};

}  // namespace

int RunFree(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, FreeFlags(), &FreeHelp, 0);
  if (!flags) return flags.error();
  const Result<Duration> limit =
      flags->given.contains("timeout")
          ? config::DurationFlag(*flags, "timeout", "0")
          : config::kNoLimit;
  if (!limit) return config::Refuse(limit.error().message, kExitUsage);
  auto client = admin::AdminClient::OpenToChange(*flags, call.environment,
                                                 std::chrono::seconds(15));
  if (!client) return client.error();
  return DeadHolderRelease(&*client, *limit).Run();
}

config::VerbHelp FreeHelp() {
  return config::HelpText(
      "free --lease NAME [FLAGS]",
      "Releases the lease of a dead holder, also under the chart's guard\n"
      "policy. It does so immediately if the holder's pod has finished and\n"
      "all its containers have exited. Otherwise it waits one lease duration,\n"
      "at least 15 s, and gives up if the holder renews. It never releases\n"
      "a lease that a live holder can still rely on.\n"
      "\n"
      "It needs a kubeconfig that may get and update the Lease, and get the\n"
      "holder's pod in the same namespace.\n"
      "\n"
      "Exits with 0 if the lease is free or has a new holder; 1 if the holder\n"
      "is alive; 75 after --timeout; 69 if the API server does not respond,\n"
      "77 if it denies a request, 78 if no cluster is configured, 64 for\n"
      "wrong usage.\n",
      FreeFlags(), "  tenure free --lease billing\n");
}

}  // namespace tenure::cli
