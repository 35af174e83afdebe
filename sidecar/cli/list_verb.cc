// `tenure list` prints Tenure's Leases as the API server stores them.
#include <algorithm>
#include <cstdio>
#include <iterator>
#include <string>
#include <vector>

#include "sidecar/admin/admin_client.h"
#include "sidecar/admin/lease_list.h"
#include "sidecar/cli/verbs.h"
#include "sidecar/config/output_format.h"
#include "sidecar/config/standard_output.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/kubernetes/kube/lease_client.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/os/clock.h"

namespace tenure::cli {
namespace {

using config::FlagSpec;

std::vector<FlagSpec> ListFlags() {
  std::vector<FlagSpec> flags{
      {"all-namespaces", 'A', "", "The leases of all namespaces.", "false"}};
  std::ranges::move(admin::ClusterFlags(), std::back_inserter(flags));
  flags.push_back(config::OutputFormatFlag());
  flags.push_back(config::TimeoutFlag("How long to wait for an answer.", "5s"));
  return flags;
}

}  // namespace

int RunList(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, ListFlags(), &ListHelp, 0);
  if (!flags) return flags.error();
  const Result<config::OutputFormat> format = config::ReadOutputFormat(*flags);
  if (!format) return config::Refuse(format.error().message, kExitUsage);
  const Result<Duration> limit = config::Timeout(*flags, "5s");
  if (!limit) return config::Refuse(limit.error().message, kExitUsage);
  auto client = admin::AdminClient::Open(*flags, call.environment, *limit);
  if (!client) return client.error();
  const bool all = config::FlagIsOn(*flags, "all-namespaces");
  Result<std::vector<kube::NamedLease>> leases =
      client->leases().List(all ? "" : client->name_space());
  if (!leases) {
    return config::Refuse(leases.error().message,
                          admin::CodeForError(leases.error()));
  }
  std::erase_if(*leases, [](const kube::NamedLease& lease) {
    return !admin::IsTenures(lease.record);
  });
  const WallTime now = os::ReadClocks().wall;
  if (*format != config::OutputFormat::kText) {
    std::fputs(
        config::DocumentText(admin::LeasesJson(*leases, now), *format).c_str(),
        stdout);
  } else if (leases->empty()) {
    config::PrintProblem("no lease of Tenure in " +
                         (all ? "any namespace"
                              : "namespace " + client->name_space() +
                                    "; -A lists all namespaces") +
                         "; `tenure locks` lists groups");
  } else {
    std::fputs(admin::LeaseTable(*leases, all, now).c_str(), stdout);
    // Standard output stays a table, and comes first.
    config::FlushOutput();
    for (const std::string& line : admin::RolloutAdvice(*leases))
      config::PrintProblem(line);
  }
  return kExitOk;
}

config::VerbHelp ListHelp() {
  return config::HelpText(
      "list [FLAGS]",
      "Lists the leases of Tenure, as the API server stores them: who holds\n"
      "each, since when, who else wants it, the last run of --once, and a\n"
      "trial, an unready leader or a failed revision. It needs a kubeconfig,\n"
      "and no sidecar.\n"
      "\n"
      "Exits with 0; 69 if the API server does not answer, 77 if it forbids\n"
      "it, 78 if there is no way to reach one, 64 for wrong usage.\n",
      ListFlags(),
      "  tenure list -A\n"
      "  tenure list -n billing -o json\n");
}

}  // namespace tenure::cli
