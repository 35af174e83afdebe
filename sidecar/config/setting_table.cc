#include "sidecar/config/setting_table.h"

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "sidecar/config/settings.h"
#include "sidecar/core/group/options.h"

namespace tenure::config {
namespace {

constexpr char kLeases[] = "Leases";
constexpr char kGroup[] = "Locks and shards";
constexpr char kTimes[] = "Times";
constexpr char kTaking[] = "Taking a lease";
constexpr char kIdentity[] = "Identity";
constexpr char kServer[] = "API server";
constexpr char kLocal[] = "Sockets and ports";
constexpr char kEnd[] = "Shutdown";
constexpr char kReports[] = "Reports to Kubernetes";
constexpr char kLogs[] = "Logs and metrics";

constexpr std::int64_t kMaxPort = 65'535;
constexpr std::int64_t kMaxSlots = 64;
constexpr std::int64_t kMaxLockRate = 1'000'000;
// There has to be one above it.
constexpr std::int64_t kMaxMinGeneration = (std::int64_t{1} << 53) - 2;

const auto kTable = std::to_array<SettingSpec>({
    {kLeases, "lease", 'l', &Settings::lease, "NAME", "demo with --embedded",
     "The lease to hold. For several, repeat the flag or separate names with "
     "commas; they are taken in sorted order."},
    {kLeases, "slots", 0, &Settings::slots, "N", "0",
     "Hold one of NAME-0 to NAME-(N-1), whichever is free; NAME is the one "
     "--lease. 0: off.",
     kMaxSlots},
    {kLeases, "namespace", 'n', &Settings::name_space, "NAMESPACE",
     "that of the service account or kubeconfig context",
     "Namespace of the leases. Except in `tenure run`, the namespace of the "
     "kubeconfig context overrides POD_NAMESPACE.",
     0, "", "POD_NAMESPACE"},

    {kGroup, "group", 0, &Settings::group, "NAME", "none",
     "Share locks and shards with the other sidecars of this group in the "
     "namespace. Works with or without --lease."},
    {kGroup, "lock-rate", 0, &Settings::lock_rate, "N", "",
     "Take at most this many locks a second, to protect the API server. 0: no "
     "limit.",
     kMaxLockRate},
    {kGroup, "rebalance-delay", 0, &Settings::rebalance_delay, "DURATION", "",
     "Move shards between running workers once the workers have not changed "
     "for this long. A worker also waits this long after it took a shard that "
     "stayed free. Free shards are taken without this delay."},
    {kGroup, "move-timeout", 0, &Settings::move_timeout, "DURATION", "",
     "A shard that moves for balance is lost unless its work stops within this "
     "time. `tenure exec` then kills its command. 0: wait for the work."},
    {kGroup, "max-shards", 0, &Settings::max_shards, "N", "",
     "Hold at most this many shards in this pod. Shards for which no pod has "
     "room stay unassigned. 0: no limit.",
     group::kMaxShards},
    {kGroup, "generation-offset", 0, &Settings::generation_offset, "N", "",
     "Add this to the generation of every lock and shard. After a restore "
     "or a move to a new datastore, give all members the value that `tenure "
     "offset` prints.",
     kMaxMinGeneration},

    {kTimes, "preset", 0, &Settings::preset, "NAME", "",
     "Lease duration, renew deadline and renew interval together: fast is "
     "3s/2s/500ms, default is 15s/10s/2s, patient is 137s/107s/26s.",
     0, "fast|default|patient"},
    {kTimes, "ride-out", 0, &Settings::ride_out, "DURATION", "not set",
     "Keep the lease while the API server is away for up to this long. Sets "
     "lease duration and renew deadline; replaces a preset."},
    {kTimes, "stop-budget", 0, &Settings::stop_budget, "DURATION",
     "5s with --ride-out",
     "How long your work needs to stop after it was told to. That much time "
     "is kept free before another pod may take the lease."},
    {kTimes, "lease-duration", 0, &Settings::lease_duration, "DURATION",
     "from the preset",
     "How long other pods wait after the last renewal before they take the "
     "lease. Whole seconds, from 2s. Given alone, it scales the renew deadline "
     "and the renew interval of the preset with it, unless only the unscaled "
     "ones fit."},
    {kTimes, "renew-deadline", 0, &Settings::renew_deadline, "DURATION",
     "from the preset",
     "Without a successful renewal for this long, work is told to stop, and "
     "the answer is \"uncertain\"."},
    {kTimes, "renew-interval", 0, &Settings::renew_interval, "DURATION",
     "from the preset",
     "Time between renewals. It becomes shorter while the API server is slow."},
    {kTimes, "min-renew-interval", 0, &Settings::min_renew_interval, "DURATION",
     "half the renew interval",
     "The renew interval never becomes shorter than this."},
    {kTimes, "drift-allowance", 0, &Settings::drift_allowance, "PERCENT", "",
     "How much faster another machine's clock may run."},
    {kTimes, "foreign-contenders", 0, &Settings::foreign_contenders, "", "",
     "Set this if client-go electors use the same Lease. The lease then ends "
     "a little earlier, because they count in whole seconds."},

    {kTaking, "absent-lease", 0, &Settings::absent_lease, "ACTION",
     "wait; take with --embedded",
     "If the Lease does not exist: wait one lease duration before taking it "
     "(wait), or take it at once (take). With take, two pods could work for a "
     "moment, and only the fence protects.",
     0, "wait|take"},
    {kTaking, "min-generation", 0, &Settings::min_generation, "N", "0",
     "Every generation of the lease is above this. Set it after a cluster was "
     "moved, or if the Lease's generation cannot be read. Locks and shards "
     "need --generation-offset instead. 0: off.",
     kMaxMinGeneration},
    {kTaking, "max-foreign-duration", 0, &Settings::max_foreign_duration,
     "DURATION", "",
     "Warn if the holder took the lease for longer than this. 0: never."},
    {kTaking, "step-aside-after", 0, &Settings::step_aside_after, "DURATION",
     "",
     "Keep the lease for at least this long after an application here has "
     "polled or left a term, even if another pod requests it. never: for an "
     "application that polls once and then keeps working.",
     0, "", "", "never"},
    {kTaking, "take-turns", 0, &Settings::take_turns, "", "",
     "Give the lease to a waiting pod as soon as this pod's last term is left. "
     "Set it if each pod has work of its own. Replicas that wait to do the "
     "same work then repeat it."},
    {kTaking, "await-decision", 0, &Settings::await_decision, "", "",
     "For a Job that asks once: start its containers when this pod or a "
     "working pod of another Job holds the lease, and answer 503 instead of "
     "409 until "
     "then. After a 200, keep the lease until the pod ends. "
     "Injection sets it in a Job that has only tenure.dev/lease."},
    {kTaking, "trial-timeout", 0, &Settings::trial_timeout, "DURATION", "10m",
     "How long a new revision's command may stay unready, after its startup "
     "probe or liveness delay, before it gives way to an old pod. 0: no "
     "trials, so a rollout replaces the old pods before a new one has led. "
     "Set it in tenure.dev/flags."},

    {kIdentity, "pod-name", 0, &Settings::pod_name, "NAME", "the host name",
     "First part of this sidecar's name on the Lease.", 0, "", "POD_NAME"},
    {kIdentity, "pod-uid", 0, &Settings::pod_uid, "UID",
     "an id of this boot of the machine",
     "Second part of that name. The third is random.", 0, "", "POD_UID"},

    {kServer, "kubeconfig", 0, &Settings::kubeconfig, "FILE",
     "KUBECONFIG, then ~/.kube/config, then the pod's service account, which "
     "`tenure run` tries first",
     "How to reach the API server. HTTPS_PROXY is not read; set proxy-url in "
     "the file instead."},
    {kServer, "context", 0, &Settings::context, "NAME", "the current context",
     "Context of the kubeconfig."},
    {kServer, "watch", 0, &Settings::watch, "", "",
     "Watch the Lease while another pod holds it, to notice a release within "
     "milliseconds. Without it, the sidecar asks once every renew interval."},
    {kServer, "embedded", 0, &Settings::embedded, "", "",
     "Start an API server for Leases, in memory, that ends with this process. "
     "No cluster is needed."},
    {kServer, "embedded-port", 0, &Settings::embedded_port, "PORT", "0",
     "Port of that server on 127.0.0.1. 0: any free one.", kMaxPort},
    {kServer, "embedded-versions", 0, &Settings::embedded_versions, "FROM", "",
     "First resource version of that server. 1: continue above the last run, "
     "whose counter is in $XDG_STATE_HOME/tenure. clock: nanoseconds since "
     "1970, as on GKE."},

    {kLocal, "instance", 0, &Settings::instance, "NAME", "none",
     "Name of this sidecar, where several run on one machine. Its sockets have "
     "the name in them, and its ports are any free ones. Other subcommands "
     "find it by the same flag or variable."},
    {kLocal, "status-socket", 0, &Settings::status_socket, "PATH",
     "/run/tenure/tenure.sock; outside a pod "
     "$XDG_RUNTIME_DIR/tenure/tenure.sock, or where that is unset and the user "
     "is not root, "
     "~/.local/state/tenure/tenure.sock",
     "Unix socket that serves the generation, to every process that can enter "
     "its directory. none: no socket."},
    {kLocal, "control-socket", 0, &Settings::control_socket, "PATH",
     "/run/tenure-control/control.sock; outside a pod "
     "$XDG_RUNTIME_DIR/tenure/control.sock, or where that is unset and the "
     "user is not root, "
     "~/.local/state/tenure/control.sock",
     "Unix socket for `tenure exec`, `tenure release`, and the client "
     "libraries' runs, locks and shards. none: no socket. If its default "
     "directory cannot be created, the sidecar logs a warning and continues "
     "without it."},
    {kLocal, "control-socket-mode", 0, &Settings::control_socket_mode, "MODE",
     "", "Who may use the control socket: its file mode, octal."},
    {kLocal, "control-socket-group", 0, &Settings::control_socket_group,
     "GROUP", "the process's own",
     "Group of the control socket, by name or number."},
    {kLocal, "status-tcp", 0, &Settings::status_tcp, "", "",
     "Answer applications on 127.0.0.1 and [::1], too."},
    {kLocal, "status-port", 0, &Settings::status_port, "PORT", "",
     "Port for that. 0: any free one. If another process has it, the sidecar "
     "says so, goes on with its socket, and tries again.",
     kMaxPort},
    {kLocal, "probe", 0, &Settings::probe, "", "",
     "Serve probes and metrics on the pod's address. Requests must name an "
     "address or localhost in Host, as the kubelet and Prometheus do; others "
     "are refused, because a web page could send them."},
    {kLocal, "probe-port", 0, &Settings::probe_port, "PORT", "",
     "Port for that. 0: any free one.", kMaxPort},
    {kLocal, "readiness-policy", 0, &Settings::readiness_policy, "POLICY", "",
     "When the pod is ready. certain: while it knows whether it holds the "
     "lease, and could take it. connected: the same, and the API server "
     "answers. holder: only while it holds the lease; a rolling update then "
     "never ends.",
     0, "certain|connected|holder"},
    {kLocal, "host-network", 0, &Settings::host_network, "ANSWER", "",
     "Whether the pod uses the node's network. auto: it does if POD_IP equals "
     "HOST_IP; without these variables the sidecar assumes that it does not, "
     "and says so.",
     0, "auto|true|false"},
    {kLocal, "allow-host-network-tcp", 0, &Settings::allow_host_network_tcp, "",
     "",
     "With the node's network, serve the status port all the same. Every "
     "process on the node can read it."},

    {kEnd, "drain-timeout", 0, &Settings::drain_timeout, "DURATION", "",
     "After SIGTERM, wait this long for running work to end. After that the "
     "sidecar ends without releasing the lease. It also limits how long a "
     "shard may take to stop, unless it moves only for balance. Keep it below "
     "the pod's termination "
     "grace period. 0: no limit."},
    {kEnd, "hand-over-timeout", 0, &Settings::hand_over_timeout, "DURATION", "",
     "How long a client library's term keeps other pods out after a handover, "
     "a pause or an outage has told it to stop; also a shard after an outage. "
     "Commands under tenure exec, locks and runs have no limit."},
    {kEnd, "reader-grace", 0, &Settings::reader_grace, "DURATION",
     "told; 100ms with --embedded",
     "After SIGTERM, keep the lease this long for applications that asked for "
     "it. told: until their last response has expired, 10 s at the defaults. "
     "In "
     "an init container with restartPolicy Always set 250ms: there the "
     "application has already ended.",
     0, "", "", "told"},

    {kReports, "events", 0, &Settings::events, "", "true in a pod",
     "Report each change of holder as a Kubernetes Event on the pod and on the "
     "Lease: kubectl get events. Needs RBAC permission to create "
     "events.events.k8s.io; without it the sidecar says so once and goes on."},
    {kReports, "tenure-resource", 0, &Settings::tenure_resource, "",
     "true in a pod",
     "Report who holds in the Tenure resource that is named as the Lease: "
     "kubectl get tenures. Needs the CRD and RBAC permission to "
     "get, create and patch tenures and tenures/status; without them the "
     "sidecar says so once and goes on."},
    {kReports, "label-pod", 0, &Settings::label_pod, "", "",
     "Keep the label tenure.dev/role on this pod: holder or standby. A Service "
     "can select by it. It is a hint: a pod that was cut off keeps its label "
     "until a successor resets it. In tenure.dev/flags, it makes standbys "
     "ready. "
     "Needs RBAC permission to patch pods."},

    {kLogs, "log-format", 0, &Settings::log_format, "FORMAT", "",
     "auto: text on a terminal, JSON lines otherwise.", 0, "auto|json|text"},
    {kLogs, "log-level", 0, &Settings::log_level, "LEVEL", "",
     "The least important lines to log. debug has one for every renewal.", 0,
     "debug|info|warn|error"},
    {kLogs, "color", 0, &Settings::color, "WHEN", "",
     "auto: on a terminal, unless NO_COLOR is set or TERM is dumb.", 0,
     "auto|always|never"},
    {kLogs, "client-go-metric-alias", 0, &Settings::client_go_metric_alias, "",
     "",
     "Export leader_election_master_status too, for dashboards that know "
     "client-go."},
});

}  // namespace

std::span<const SettingSpec> SettingTable() { return kTable; }

std::string VariableName(std::string_view flag) {
  std::string name = "TENURE_";
  for (char c : flag) {
    name += c == '-' ? '_' : static_cast<char>(c - 'a' + 'A');
  }
  return name;
}

std::string FileKey(std::string_view flag) {
  std::string key;
  bool raise = false;
  for (char c : flag) {
    if (c == '-') {
      raise = true;
      continue;
    }
    key += raise ? static_cast<char>(c - 'a' + 'A') : c;
    raise = false;
  }
  return key;
}

bool IsList(const SettingSpec& spec) {
  return std::holds_alternative<std::vector<std::string> Settings::*>(
      spec.field);
}

}  // namespace tenure::config
