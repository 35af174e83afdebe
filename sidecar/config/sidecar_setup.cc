#include "sidecar/config/sidecar_setup.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <expected>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/config/flag_rules.h"
#include "sidecar/config/host_facts.h"
#include "sidecar/config/lease_name.h"
#include "sidecar/config/lease_times.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/setting_table.h"
#include "sidecar/config/settings.h"
#include "sidecar/core/authority/authority_options.h"
#include "sidecar/core/authority/kernel/silence.h"
#include "sidecar/core/authority/lease_set.h"
#include "sidecar/core/authority/policy/revisions_text.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/hex.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"

namespace tenure::config {
namespace {

// For a sidecar without JOB_NAME. Kubernetes names a Job's pod after the Job,
// and appends five of these characters.
std::string JobOfPod(const std::string& pod) {
  const std::size_t dash = pod.find_last_not_of("bcdfghjklmnpqrstvwxz2456789");
  const bool generated =
      dash != std::string::npos && pod[dash] == '-' && pod.size() - dash == 6;
  return generated ? pod.substr(0, dash) : "";
}

constexpr char kEmbeddedLease[] = "demo";
constexpr std::size_t kMaxSocketPath = 107;  // sun_path less its ending zero
constexpr std::size_t kMaxIdentityPart = 253;

constexpr std::size_t kMaxInstance = 32;

std::string NoPlaceFor(const std::string& flag) {
  return "there is no usual place for the socket while neither XDG_RUNTIME_DIR "
         "nor HOME is set; set one, or give --" +
         flag + " PATH, or --" + flag + " none" +
         (flag == "control-socket" ? ", and do without `tenure exec`" : "");
}

// One making of one setup.
class SetupBuilder {
 public:
  SetupBuilder(const LoadedSettings& loaded, const HostFacts& host)
      : loaded_(loaded), host_(host) {
    setup_.settings = loaded.settings;
    setup_.origins = loaded.origins;
    setup_.notes = loaded.notes;
    problems_ = loaded.problems;
  }

  std::expected<SidecarSetup, Problems> Run() {
    SetUpLeases();
    SetUpGroup();
    SetUpNamespace();
    SetUpServer();
    SetUpTaking();
    SetUpTrials();
    SetUpIdentity();
    SetUpReports();
    SetUpLocal();
    if (!problems_.empty()) {
      problems_.insert(problems_.end(), loaded_.notes.begin(),
                       loaded_.notes.end());
      return std::unexpected(std::move(problems_));
    }
    for (const SettingSpec& spec : SettingTable()) {
      setup_.origins.try_emplace(spec.flag, "default");
    }
    return std::move(setup_);
  }

 private:
  Settings& settings() { return setup_.settings; }

  bool Given(const char* flag) const { return loaded_.origins.contains(flag); }

  // "--slots", "TENURE_SLOTS", "tenure.yaml:7:3 slots", or the bare flag.
  std::string Origin(const char* flag) const {
    const auto found = loaded_.origins.find(flag);
    return found == loaded_.origins.end() ? flag : found->second;
  }

  void Refuse(const char* flag, const std::string& message) {
    if (loaded_.refused.contains(flag)) return;
    problems_.push_back(Origin(flag) + ": " + message);
  }

  void Derived(const char* flag, const char* from) {
    setup_.origins.try_emplace(flag, from);
  }

  void SetUpLeases() {
    std::vector<std::string>& lease = settings().lease;
    if (lease.empty() && settings().embedded) {
      lease = {kEmbeddedLease};
      Derived("lease", "default of an embedded server");
    }
    if (lease.empty() && settings().slots == 0 && !settings().group.empty()) {
      return;
    }
    if (lease.empty() &&
        (settings().group.empty() || loaded_.refused.contains("lease"))) {
      Refuse("lease",
             "which one? Give --lease NAME, TENURE_LEASE or `lease:` in the "
             "--config file. For locks and shards, give --group NAME");
      return;
    }
    const std::int64_t slots = settings().slots;
    if (slots > 0 && lease.size() != 1) {
      Refuse("slots", "expected one lease to number, found " +
                          std::to_string(lease.size()));
      return;
    }
    std::vector<std::string> names = lease;
    if (slots > 0) {
      setup_.policy = LeaseSetPolicy::kAny;
      names = SlotNames(lease.front(), slots);
    }
    // With slots only the longest name is checked; the others are alike.
    const auto first = slots > 0 ? names.end() - 1 : names.begin();
    std::for_each(first, names.end(), [this](const std::string& name) {
      if (const Result<void> ok = CheckLeaseName(name); !ok) {
        Refuse("lease", ok.error().message);
      }
    });
    std::sort(names.begin(), names.end());
    if (const auto twin = std::adjacent_find(names.begin(), names.end());
        twin != names.end()) {
      Refuse("lease",
             "expected different names, found \"" + *twin + "\" twice");
    }
    setup_.leases = std::move(names);
  }

  void SetUpGroup() {
    const std::string& group = settings().group;
    if (group.empty()) return;
    if (const Result<void> ok = CheckGroupName(group); !ok) {
      Refuse("group", ok.error().message);
    }
    if (settings().control_socket == kNoSocket) {
      Refuse("group",
             "locks and shards need the control socket; remove "
             "--control-socket=none");
    }
  }

  void SetUpNamespace() {
    if (settings().name_space.empty()) return;
    if (const Result<void> ok = CheckNamespace(settings().name_space); !ok) {
      Refuse("namespace", ok.error().message);
    }
  }

  void SetUpServer() {
    if (!settings().embedded) {
      if (settings().embedded_port != 0) {
        Refuse("embedded-port", "works with --embedded only");
      }
      if (settings().embedded_versions != Settings{}.embedded_versions) {
        Refuse("embedded-versions", "works with --embedded only");
      }
      return;
    }
    for (const char* flag : {"kubeconfig", "context"}) {
      if (Given(flag)) {
        Refuse(flag, "cannot be used together with --embedded");
      }
    }
  }

  void SetUpTaking() {
    Settings& s = settings();
    if (s.absent_lease.empty()) {
      s.absent_lease = s.embedded ? "take" : "wait";
      Derived("absent-lease",
              s.embedded ? "default of an embedded server" : "default");
    }
    AuthorityOptions& authority = setup_.authority;
    authority.absent_lease =
        s.absent_lease == "take" ? AbsentLease::kTake : AbsentLease::kWait;
    authority.await_decision = s.await_decision;
    authority.min_generation = s.min_generation;
    authority.max_foreign_duration = s.max_foreign_duration == Duration{0}
                                         ? Duration::max()
                                         : s.max_foreign_duration;
    if (s.reader_grace.empty()) {
      s.reader_grace = s.embedded ? "100ms" : "told";
      Derived("reader-grace",
              s.embedded ? "default of an embedded server" : "default");
    }
    authority.step_aside_after =
        DurationOrWord("step-aside-after", s.step_aside_after);
    authority.reader_grace = DurationOrWord("reader-grace", s.reader_grace);
    authority.check_writes = true;
    authority.least_observation = LeastObservation(s.drain_timeout);
    if (std::any_of(std::begin(kTimeFlags), std::end(kTimeFlags),
                    [this](const char* flag) {
                      return loaded_.refused.contains(flag);
                    })) {
      return;
    }
    auto times = ChooseTimes(s, loaded_.origins);
    if (!times) {
      std::move(times.error().begin(), times.error().end(),
                std::back_inserter(problems_));
      return;
    }
    authority.times = *times;
    const std::string from = s.ride_out ? "from the ride-out"
                             : OthersFollowLeaseDuration(s)
                                 ? "follows the lease duration"
                                 : "preset " + s.preset;
    if (s.ride_out) s.preset.clear();
    s.lease_duration = std::chrono::seconds(times->lease_duration_seconds);
    s.renew_deadline = times->renew_deadline;
    s.renew_interval = times->renew_interval;
    s.min_renew_interval = times->min_renew_interval;
    Derived("lease-duration", from.c_str());
    Derived("renew-deadline", from.c_str());
    Derived("renew-interval", from.c_str());
    Derived("min-renew-interval", "half the renew interval");
  }

  void SetUpTrials() {
    const Settings& s = settings();
    if (s.trial_timeout == Duration{0}) return;
    const bool one_lease = s.slots == 0 && s.lease.size() <= 1;
    if (one_lease && IsRevision(host_.revision)) {
      setup_.authority.trial = {
          host_.revision, s.trial_timeout.value_or(Duration{0}), s.label_pod};
    } else if (s.trial_timeout && !one_lease) {
      Refuse("trial-timeout", kTrialNeedsOneLease);
    } else if (s.trial_timeout) {
      Refuse("trial-timeout",
             std::string(kTrialNeedsRevision) +
                 ". With one of these, set the flag in tenure.dev/flags, so "
                 "that injection adds POD_TEMPLATE_HASH and "
                 "CONTROLLER_REVISION_HASH");
    }
  }

  // Reads a duration, or the word for no limit that the flag's row gives.
  Duration DurationOrWord(const char* flag, const std::string& given) {
    const std::string word =
        std::ranges::find(SettingTable(), std::string_view(flag),
                          &SettingSpec::flag)
            ->unlimited;
    if (given == word) return Duration::max();
    const Result<Duration> duration = ParseDuration(given);
    if (duration && *duration > Duration{0}) return *duration;
    Refuse(flag, "expected a duration such as 5s, or " + word + ", found \"" +
                     given.substr(0, 40) + "\"");
    return Duration::max();
  }

  void SetUpIdentity() {
    Settings& s = settings();
    if (s.pod_name.empty()) {
      s.pod_name = host_.hostname.empty() ? "unknown" : host_.hostname;
      if (!s.instance.empty()) s.pod_name += "-" + s.instance;
      Derived("pod-name", "the host name");
    }
    setup_.pod_uid_known = !s.pod_uid.empty();
    if (s.pod_uid.empty()) {
      s.pod_uid = host_.boot_id.empty() ? "unknown" : host_.boot_id;
      Derived("pod-uid", "this boot of the machine");
    }
    CheckIdentityPart("pod-name", s.pod_name);
    CheckIdentityPart("pod-uid", s.pod_uid);
    if (s.await_decision) {
      setup_.authority.job = host_.job.value_or(JobOfPod(s.pod_name));
    }
  }

  void CheckIdentityPart(const char* flag, const std::string& text) {
    const bool printable = std::all_of(
        text.begin(), text.end(), [](char c) { return c > 0x20 && c < 0x7f; });
    if (printable && text.size() <= kMaxIdentityPart) return;
    constexpr std::size_t kMostQuoted = 40;
    Refuse(flag,
           "expected at most 253 printable ASCII characters without spaces, "
           "found " +
               std::to_string(text.size()) + " bytes: \"" +
               OneLine(text, kMostQuoted) + "\"");
  }

  // The embedded server has only Leases, so nothing is reported to it.
  void SetUpReports() {
    const bool useful = host_.in_pod && !settings().embedded;
    const char* const why = settings().embedded
                                ? "default of an embedded server"
                            : host_.in_pod ? "default in a pod"
                                           : "default outside a pod";
    for (const auto& [flag, field] :
         {std::pair{"events", &Settings::events},
          std::pair{"tenure-resource", &Settings::tenure_resource}}) {
      if (Given(flag)) continue;
      settings().*field = useful;
      Derived(flag, why);
    }
  }

  void SetUpLocal() {
    Settings& s = settings();
    setup_.status_socket_asked = !s.status_socket.empty();
    setup_.control_socket_asked =
        !s.control_socket.empty() || !s.group.empty() ||
        Given("control-socket-mode") || Given("control-socket-group");
    SetUpInstance();
    SetUpSocket("status-socket", "/run/tenure", "tenure", &s.status_socket);
    SetUpSocket("control-socket", "/run/tenure-control", "control",
                &s.control_socket);
    if (s.status_socket != kNoSocket) setup_.status_socket = s.status_socket;
    if (s.control_socket != kNoSocket) setup_.control_socket = s.control_socket;
    if (!setup_.status_socket.empty() &&
        setup_.status_socket == setup_.control_socket) {
      Refuse("control-socket", "is the status socket's path; choose another");
    }
    setup_.probe_on_loopback = s.embedded && !host_.in_pod;
    if (s.status_tcp && s.probe && s.status_port != 0 &&
        s.status_port == s.probe_port) {
      Refuse("probe-port", std::to_string(s.probe_port) +
                               " is the status port, too; choose another");
    }
    const bool host_network = s.host_network == "auto"
                                  ? host_.host_network == HostNetwork::kYes
                                  : s.host_network == "true";
    if (s.host_network == "auto" && host_.in_pod && s.status_tcp &&
        host_.host_network == HostNetwork::kUnknown) {
      setup_.notes.push_back(
          "host-network: POD_IP and HOST_IP are not set, so it is assumed that "
          "the pod has a network of its own, and the status port is open on "
          "127.0.0.1. Set both from the downward API, or give --host-network");
    }
    if (host_network && s.status_tcp && !s.allow_host_network_tcp) {
      Refuse("status-tcp",
             "with the node's network, every process of the node could ask "
             "127.0.0.1:" +
                 std::to_string(s.status_port) +
                 "; give --no-status-tcp and use the Unix socket, or "
                 "--allow-host-network-tcp");
    }
  }

  // An instance takes free ports, so that several can run on one machine.
  void SetUpInstance() {
    Settings& s = settings();
    if (s.instance.empty()) return;
    if (s.instance.size() > kMaxInstance ||
        !std::ranges::all_of(s.instance, [](char c) {
          return IsDigit(c) || IsLowerCase(c) || c == '-';
        })) {
      Refuse("instance",
             "expected at most 32 lower-case letters, digits and dashes, found "
             "\"" +
                 OneLine(s.instance, 40) + "\"");
      return;
    }
    for (const auto& [flag, port] :
         {std::pair{"status-port", &Settings::status_port},
          std::pair{"probe-port", &Settings::probe_port}}) {
      if (Given(flag)) continue;
      s.*port = 0;
      Derived(flag, "--instance");
    }
  }

  void SetUpSocket(const char* flag, const char* in_pod, const char* name,
                   std::string* path) {
    if (*path == kNoSocket) return;
    if (path->empty()) {
      const std::string& instance = settings().instance;
      const std::string file = std::string("/") + name +
                               (instance.empty() ? "" : "-" + instance) +
                               ".sock";
      if (!host_.in_pod && !host_.runtime_directory.empty()) {
        *path = host_.runtime_directory + "/tenure" + file;
        Derived(flag, "XDG_RUNTIME_DIR");
      } else if (host_.in_pod || host_.root) {
        *path = in_pod + file;
      } else if (!host_.state_directory.empty()) {
        *path = host_.state_directory + "/tenure" + file;
        Derived(flag, "the home folder");
      } else {
        // Never use a folder that others can write to: they could answer in our
        // place.
        Refuse(flag, NoPlaceFor(flag));
        return;
      }
    }
    if (path->size() > kMaxSocketPath) {
      Refuse(flag, "expected a path of at most 107 bytes, found " +
                       std::to_string(path->size()));
    }
  }

  const LoadedSettings& loaded_;
  const HostFacts& host_;
  SidecarSetup setup_;
  Problems problems_;
};

}  // namespace

std::expected<SidecarSetup, Problems> MakeSetup(const LoadedSettings& loaded,
                                                const HostFacts& host) {
  return SetupBuilder(loaded, host).Run();
}

std::string MakeIdentity(const Settings& settings, const Entropy& entropy) {
  // PodOf finds the name by counting underscores from the right.
  std::string uid = settings.pod_uid;
  std::ranges::replace(uid, '_', '-');
  return settings.pod_name + "_" + uid + "_" + LowerHex(entropy[0], 16);
}

}  // namespace tenure::config
