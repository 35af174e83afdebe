#include "sidecar/admin/admin_client.h"

#include <algorithm>
#include <array>
#include <expected>
#include <iterator>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "sidecar/admin/group_listing.h"
#include "sidecar/config/build_info.h"
#include "sidecar/config/lease_name.h"
#include "sidecar/config/sidecar_address.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/kubernetes/cluster/embedded_mark.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/http/client.h"
#include "sidecar/support/http/json.h"

namespace tenure::admin {
namespace {

// Asks the local sidecar where its API server is.
Result<cluster::OpenedAccess> FindEmbeddedServer(
    const config::ParsedFlags& flags, const config::Environment& environment) {
  for (const std::string flag : {"kubeconfig", "context"}) {
    if (!flags.given.contains(flag)) continue;
    return config::Usage("--" + flag +
                         ": cannot be used together with --embedded");
  }
  const auto sidecar = config::ReadQuestion(flags, environment);
  if (!sidecar) return std::unexpected(sidecar.error());
  const Result<http::Answer> answer =
      http::Ask(sidecar->address, {.target = "/v1/embedded"}, sidecar->limit);
  if (!answer) return std::unexpected(answer.error());
  const nlohmann::json found = http::JsonOrNull(answer->body);
  const nlohmann::json& port = http::Member(found, "port");
  if (!port.is_number_unsigned()) {
    return config::Usage("--embedded: the sidecar at " +
                         http::AddressText(sidecar->address) +
                         " has no embedded API server; leave out this flag");
  }
  std::string name_space = config::FlagValue(
      flags, "namespace", http::TextMember(found, "namespace"));
  if (const auto ok = config::CheckNamespace(name_space); !ok) {
    return config::Usage("--namespace: " + ok.error().message);
  }
  return cluster::AccessToEmbedded(port.get<std::uint16_t>(),
                                   std::move(name_space));
}

}  // namespace

config::FlagSpec EmbeddedFlag() {
  return {"embedded", 0, "",
          "Use the API server of the local `tenure run --embedded`.", "false"};
}

std::vector<config::FlagSpec> ClusterFlags() {
  constexpr std::array<std::string_view, 3> kNames{"namespace", "kubeconfig",
                                                   "context"};
  std::vector<config::FlagSpec> flags;
  std::ranges::copy_if(config::SettingFlags(), std::back_inserter(flags),
                       [&](const config::FlagSpec& flag) {
                         return std::ranges::find(kNames, flag.name) !=
                                kNames.end();
                       });
  return flags;
}

std::expected<AdminClient, int> AdminClient::Open(
    const config::ParsedFlags& flags, const config::Environment& environment,
    Duration limit) {
  const auto refuse = [&flags](const std::string& problem) {
    return std::unexpected(
        config::Refuse(problem, config::CodeForSettings(flags)));
  };
  const config::LoadedSettings loaded =
      config::LoadSettings(flags, environment);
  if (!loaded.problems.empty()) return refuse(loaded.problems.front());
  const bool embedded = config::FlagIsOn(flags, "embedded");
  Result<cluster::OpenedAccess> access =
      embedded ? FindEmbeddedServer(flags, environment)
               : cluster::OpenAccess(loaded.settings, loaded.origins,
                                     environment, cluster::Caller::kSubcommand);
  if (!access && embedded) {
    return std::unexpected(
        config::Refuse(access.error().message, CodeForError(access.error())));
  }
  if (!access) return refuse(access.error().message);
  for (const std::string& line : access->differences) {
    config::PrintProblem(line);
  }
  return AdminClient(*std::move(access), loaded.settings, limit);
}

std::expected<AdminClient, int> AdminClient::OpenToChange(
    const config::ParsedFlags& flags, const config::Environment& environment,
    Duration limit) {
  const config::Settings settings =
      config::LoadSettings(flags, environment).settings;
  const Result<void> meant =
      cluster::CheckClusterIsMeant(settings, environment);
  if (meant) return Open(flags, environment, limit);
  return std::unexpected(
      config::Refuse(meant.error().message, kExitConfiguration));
}

AdminClient::AdminClient(cluster::OpenedAccess access,
                         const config::Settings& settings, Duration limit)
    : access_(std::move(access)),
      leases_(std::make_unique<kube::LeaseClient>(
          access_.source.get(), std::string("tenure/") + config::BuildVersion(),
          limit)),
      lease_(settings.lease.size() == 1 ? settings.lease.front() : "") {}

Result<kube::NamedLease> AdminClient::ReadLease() {
  if (const Result<void> ok = config::CheckLeaseName(lease_); !ok) {
    return lease_.empty() ? config::Usage(
                                "--lease: say which one; `tenure list` shows "
                                "them")
                          : std::unexpected(ok.error());
  }
  Result<kube::NamedLease> lease = leases_->Read(name_space(), lease_);
  if (!lease && lease.error().code == ErrorCode::kNotFound) {
    lease.error().message +=
        "; no pod has created it, or it was deleted: check the name and the "
        "namespace with `tenure list`";
  }
  if (!lease) return lease;
  // A record is never renewed, so it would look like a dead holder's lease.
  const nlohmann::json document = http::JsonOrNull(lease->record.document);
  const std::string group = http::TextMember(
      http::Member(http::Member(document, "metadata"), "labels"),
      kube::kGroupLabel);
  if (!group.empty() && IsJobLease(lease_)) {
    return config::Usage("--lease: " + lease_ +
                         " is the record of a scheduled job; see `tenure runs "
                         "--group " +
                         group + "`");
  }
  if (!group.empty()) {
    return config::Usage(
        "--lease: " + lease_ + " belongs to the group " + group +
        ", whose members remove it when its holder ends; see `tenure locks`");
  }
  return lease;
}

Result<void> AdminClient::Annotate(const std::string& annotation,
                                   const Value& value) {
  constexpr int kMostTries = 20;
  Result<void> done;
  for (int i = 0; i < kMostTries; ++i) {
    const Result<kube::NamedLease> lease = ReadLease();
    if (!lease) return std::unexpected(lease.error());
    const Result<std::optional<std::string>> text = value(lease->record);
    if (!text) return std::unexpected(text.error());
    done = leases_->Annotate(*lease, annotation, *text);
    if (done || done.error().code != ErrorCode::kConflict) return done;
  }
  return done;
}

Result<void> AdminClient::RemoveAnnotation(const std::string& annotation) {
  return Annotate(annotation, [](const LeaseRecord&) {
    return Result<std::optional<std::string>>(std::nullopt);
  });
}

std::string AdminClient::RemovalCommand(const std::string& annotation) const {
  return "kubectl -n " + name_space() + " annotate lease " + lease_ + " " +
         annotation + "-";
}

int CodeForError(const Error& error) {
  if (error.code == ErrorCode::kForbidden) return kExitForbidden;
  const bool usage = error.code == ErrorCode::kInvalidArgument ||
                     error.code == ErrorCode::kNotFound;
  return usage ? kExitUsage : kExitUnreachable;
}

}  // namespace tenure::admin
