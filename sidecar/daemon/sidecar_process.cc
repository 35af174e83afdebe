#include "sidecar/daemon/sidecar_process.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/config/build_info.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/sidecar_setup.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/daemon/coordinator/driver.h"
#include "sidecar/daemon/coordinator/loop.h"
#include "sidecar/daemon/coordinator/recorder.h"
#include "sidecar/daemon/coordinator/snapshot_board.h"
#include "sidecar/daemon/group_runtime.h"
#include "sidecar/daemon/new_lease_wait.h"
#include "sidecar/daemon/open_files.h"
#include "sidecar/daemon/report/reporter.h"
#include "sidecar/daemon/report_lines.h"
#include "sidecar/daemon/run_lines.h"
#include "sidecar/daemon/server/local_server.h"
#include "sidecar/daemon/start_report.h"
#include "sidecar/daemon/startup_memory.h"
#include "sidecar/daemon/telemetry/telemetry.h"
#include "sidecar/daemon/terminal.h"
#include "sidecar/daemon/termination.h"
#include "sidecar/kubernetes/access/tls_context.h"
#include "sidecar/kubernetes/cluster/access_choice.h"
#include "sidecar/kubernetes/cluster/embedded_mark.h"
#include "sidecar/kubernetes/kube/lease_transport.h"
#include "sidecar/kubernetes/kube/watch_stream.h"
#include "sidecar/kubernetes/ports/lease_store.h"
#include "sidecar/kubernetes/ports/lease_watch.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/child_process.h"
#include "sidecar/support/os/clock.h"

namespace tenure::daemon {
namespace {

using config::Environment;
using config::SidecarSetup;
using telemetry::LogLevel;
using telemetry::Telemetry;

// After a new connection: by then its handshake and first answer are over.
constexpr Duration kSettled = std::chrono::seconds(10);
constexpr Duration kLastWords = std::chrono::seconds(1);
// For reports to Kubernetes after the release. The kubelet leaves 2 s to a
// sidecar whose application used up the pod's time.
constexpr Duration kLastReports = std::chrono::milliseconds(1500);
// "No limit" for a timer.
constexpr Duration kForever = std::chrono::hours(24 * 365);
// A group needs as many descriptors as this many leases.
constexpr std::size_t kLeasesLikeAGroup = 7;

telemetry::TelemetryOptions LogsAndMetrics(const SidecarSetup& setup,
                                           const Environment& environment,
                                           const std::string& name_space,
                                           const std::string& identity) {
  const bool terminal = StderrIsTerminal();
  telemetry::TelemetryOptions options;
  options.format = ChooseFormat(setup.settings, terminal);
  options.level = ChooseLevel(setup.settings);
  options.color = ChooseColor(setup.settings, environment, terminal);
  options.name_space = name_space;
  options.identity = identity;
  options.version = config::BuildVersion();
  options.revision = config::BuildRevision();
  options.client_go_alias = setup.settings.client_go_metric_alias;
  options.slots = setup.policy == LeaseSetPolicy::kAny;
  return options;
}

std::string DetailOf(const server::ControlCall& call) {
  if (call.status != 200) return "";
  if (call.route == "work") return "work starts under the lease";
  if (call.route == "run") return "a run is recorded as done";
  if (call.route != "done") return "";
  return call.code == 0
             ? "the work has ended"
             : "the work has ended with exit code " + std::to_string(call.code);
}

server::LocalServerOptions Surface(const SidecarSetup& setup,
                                   const std::string& name_space,
                                   std::int64_t connections, GroupPort* group,
                                   Telemetry* telemetry) {
  const config::Settings& settings = setup.settings;
  server::LocalServerOptions options;
  options.name_space = name_space;
  options.status_socket = setup.status_socket;
  options.status_socket_optional = !setup.status_socket_asked;
  options.status_tcp = settings.status_tcp;
  options.status_port = static_cast<std::uint16_t>(settings.status_port);
  options.control_socket = setup.control_socket;
  options.control_optional = !setup.control_socket_asked;
  options.control_mode = settings.control_socket_mode.bits;
  options.control_group = settings.control_socket_group;
  options.probe = settings.probe;
  options.probe_on_loopback = setup.probe_on_loopback;
  options.probe_port = static_cast<std::uint16_t>(settings.probe_port);
  if (settings.readiness_policy == "holder") {
    options.readiness = server::ReadinessPolicy::kHolder;
  } else if (settings.readiness_policy == "connected") {
    options.readiness = server::ReadinessPolicy::kConnected;
  }
  options.lease_set = setup.policy;
  options.hand_over_timeout = settings.hand_over_timeout;
  options.take_turns = settings.take_turns;
  if (settings.await_decision) {
    // One duration proves a holder dead; the other allows for a short outage.
    options.decision_timeout =
        std::chrono::seconds(setup.authority.times.lease_duration_seconds) * 2;
  }
  options.max_all_connections =
      static_cast<int>(std::min(connections, kMostLocal));
  options.grant_connections =
      static_cast<int>(connections) - options.max_all_connections;
  options.group = settings.group;
  options.group_port = group;
  options.on_refusal = [telemetry](const std::string& why) {
    telemetry->Log(LogLevel::kWarn, "Could not serve clients", {{"err", why}});
  };
  options.on_status_port = [telemetry](std::uint16_t port) {
    telemetry->Log(LogLevel::kInfo, "Opened status port, which became free",
                   {{"statusPort", std::to_string(port)}});
  };
  options.on_idle_holder = [telemetry](const std::string& lease,
                                       const std::string& holder) {
    telemetry->Log(
        LogLevel::kWarn, "Waited a minute behind an idle holder",
        {{"lease", lease},
         {"holderIdentity", holder},
         {"err",
          "the holder keeps the lease between its terms, so that replicas do "
          "not repeat its work; if each pod has work of its own, give every "
          "sidecar --take-turns (TENURE_TAKE_TURNS=true)"}});
  };
  options.on_control = [telemetry](const server::ControlCall& call) {
    // A run has a line of its own.
    const bool routine = call.of_run && call.status == 200;
    telemetry->Log(routine ? LogLevel::kDebug : LogLevel::kInfo,
                   "Answered control request",
                   {{"lease", call.lease},
                    {"request", call.route},
                    {"generation", std::to_string(call.generation)},
                    {"status", std::to_string(call.status)},
                    {"detail", DetailOf(call)},
                    // 0: of another PID namespace, where ours has no number.
                    {"pid", call.pid > 0 ? std::to_string(call.pid) : ""},
                    {"uid", std::to_string(call.uid)}});
  };
  return options;
}

report::ReporterOptions Reports(const SidecarSetup& setup,
                                const cluster::OpenedAccess& access,
                                const std::string& identity) {
  const std::string own = access.pod_namespace.empty()
                              ? access.source->Current()->default_namespace
                              : access.pod_namespace;
  report::ReporterOptions options;
  options.events = setup.settings.events;
  options.tenure_resource = setup.settings.tenure_resource;
  options.label_pod = setup.settings.label_pod;
  options.single_holder =
      setup.leases.size() == 1 && setup.policy != LeaseSetPolicy::kAny;
  options.source.identity = identity;
  options.source.pod = setup.settings.pod_name;
  if (setup.pod_uid_known) options.source.pod_uid = setup.settings.pod_uid;
  options.source.pod_namespace = own.empty() ? access.name_space : own;
  options.source.lease_namespace = access.name_space;
  options.group = setup.settings.group;
  options.user_agent = std::string("tenure/") + config::BuildVersion();
  options.jitter_seed = os::ReadEntropy()[0];
  return options;
}

// Tells each recorder in turn.
class Recorders : public Recorder {
 public:
  explicit Recorders(std::vector<Recorder*> all) : all_(std::move(all)) {}

  void OnTransition(const std::string& lease, const Transition& transition,
                    const AuthoritySnapshot& snapshot,
                    const Moment& now) override {
    for (Recorder* one : all_)
      one->OnTransition(lease, transition, snapshot, now);
  }

  void OnServing(bool serves, const Moment& now) override {
    for (Recorder* one : all_) one->OnServing(serves, now);
  }

  void OnRequest(const std::string& lease, RequestKind kind,
                 const std::optional<StoreError>& error,
                 Duration round_trip) override {
    for (Recorder* one : all_) one->OnRequest(lease, kind, error, round_trip);
  }

 private:
  std::vector<Recorder*> all_;
};

// The object graph, in the order in which each part needs those before it.
class Sidecar {
 public:
  Sidecar(const SidecarSetup& setup, const Environment& environment,
          cluster::OpenedAccess access)
      : setup_(setup),
        access_(std::move(access)),
        name_space_(access_.name_space),
        identity_(config::MakeIdentity(setup.settings, os::ReadEntropy())),
        board_(setup.leases),
        telemetry_(Telemetry::New(
            LogsAndMetrics(setup, environment, name_space_, identity_),
            &board_)),
        loop_(&board_),
        reporter_(Reports(setup, access_, identity_), access_.source.get(),
                  &board_, ReportCallbacks()),
        new_lease_wait_(ObserveNewLeaseWait(
            setup.authority.absent_lease == AbsentLease::kWait, &loop_,
            telemetry_.get())),
        recorders_({telemetry_.get(), &reporter_, new_lease_wait_.get()}),
        driver_(Lanes(), setup.policy,
                os::ReadEntropy()[0] %
                    std::max<std::size_t>(setup.leases.size(), 1),
                &board_, &recorders_,
                {&os::ReadClocks, &os::ReadEntropy, loop_.Waker()}),
        group_(setup.settings.group.empty()
                   ? nullptr
                   : GroupRuntime::New(setup, access_.source.get(), name_space_,
                                       identity_, telemetry_.get(),
                                       &reporter_)) {}

  Result<void> Open(std::int64_t connections) {
    server::LocalServerOptions options = Surface(
        setup_, name_space_, connections, group_.get(), telemetry_.get());
    // A Service that selects the label would send this standby its traffic.
    options.why_unready = [this] {
      return !reporter_.HasStaleLabel()
                 ? ""
                 : "this standby cannot remove its label "
                   "tenure.dev/role=holder; allow its service account to patch "
                   "pods";
    };
    if (setup_.settings.embedded) {
      options.embedded_port = access_.source->Current()->port;
    }
    options.on_run = std::bind_front(&report::Reporter::OnRunEvent, &reporter_);
    options.on_run_step = [this](const status::RunStep& step) {
      run_lines_.On(step, os::ReadClocks().instant);
    };
    auto server = server::LocalServer::Open(
        options, &board_, &loop_, &os::ReadClocks,
        [this](const Moment& now, bool open_metrics) {
          return telemetry_->Render(
              now, open_metrics,
              {server_->connections(), server_->status_port_taken(),
               setup_.settings.group,
               group_ ? group_->Stats() : group::Stats{}});
        });
    if (!server) return std::unexpected(server.error());
    server_ = *std::move(server);
    if (setup_.settings.embedded) {
      status_mark_ = cluster::MarkAsEmbedded(server_->status_socket());
      control_mark_ = cluster::MarkAsEmbedded(server_->control_socket());
    }
    return {};
  }

  void Report(bool as_text) const {
    const auto apis = access_.source->Current();
    const StartFacts facts{setup_,
                           name_space_,
                           identity_,
                           cluster::DescribeAccess(*apis),
                           access_.embedded.get() >= 0,
                           server_->status_port(),
                           server_->probe_port(),
                           server_->status_socket(),
                           server_->control_socket()};
    if (as_text) std::fputs(StartText(facts).c_str(), stderr);
    if (!as_text) LogStart(facts, telemetry_.get());
    for (const std::string& note : setup_.notes) Note(note);
    for (const std::string& note : access_.notes) Note(note);
    for (const std::string& note : access_.differences) Note(note);
    for (const std::string& note : server_->left_out()) Note(note);
  }

  int Run(Termination* termination) {
    termination->Arm(loop_.context(), [this] {
      const Duration limit = setup_.settings.drain_timeout;
      loop_.Drain(limit == Duration{0} ? kForever : limit);
      if (group_) group_->Drain(limit == Duration{0} ? kForever : limit);
    });
    Result<void> started = server_->Start();
    if (started && group_) started = group_->Start();
    if (!started) {
      return config::Refuse(started.error().message, kExitConfiguration);
    }
    ReleaseMemoryLater();
    access_.source->OnFailure([this](const std::string& why) {
      telemetry_->Log(LogLevel::kWarn, "Could not refresh credentials",
                      {{"err", why}});
    });
    reporter_.Start();
    const Loop::Exit exit = loop_.Run(&driver_);
    const bool grants_left = group_ && !FinishGroup();
    server_->Stop();
    if (!reporter_.Flush(kLastReports)) {
      telemetry_->Log(
          LogLevel::kInfo, "Could not finish reporting before exit",
          {{"detail",
            "the API server is slow, so Events and the Tenure resource may be "
            "out of date; `tenure list` reads the Lease itself"}});
    }
    os::KillRunningChild();
    const bool late = exit == Loop::Exit::kDrainTimeout;
    const bool working = WorkIsRunning();
    if (late) {
      telemetry_->Log(
          LogLevel::kWarn,
          working ? "Work did not end in time, its lease was not released"
                  : "Could not release in time, others wait for the lease "
                    "duration",
          {{"namespace", name_space_}, {"holderIdentity", identity_}});
    }
    telemetry_->Flush(kLastWords);
    const bool clean = exit == Loop::Exit::kDrained || (late && !working);
    return clean && !grants_left ? kExitOk : kExitNotDrained;
  }

 private:
  // A handshake leaves free heap pages behind.
  void ReleaseMemoryLater() {
    settled_.expires_after(kSettled);
    settled_.async_wait([](const boost::system::error_code& error) {
      if (!error) ReleaseStartupMemory();
    });
  }

  // False if locks or shards are still held.
  bool FinishGroup() {
    while (!group_->Finish(kLastWords)) board_.Beat(os::ReadClocks().instant);
    if (group_->left()) return true;
    telemetry_->Log(
        LogLevel::kWarn,
        "Could not leave the group in time, others wait for the lease duration",
        {{"group", setup_.settings.group}});
    const group::Stats stats = group_->Stats();
    return stats.locks_held + stats.shards_held == 0;
  }

  bool WorkIsRunning() const {
    for (std::size_t i = 0; i < setup_.leases.size(); ++i) {
      if (board_.Read(i)->work_running > 0) return true;
    }
    return false;
  }

  report::ReporterCallbacks ReportCallbacks() {
    report::ReporterCallbacks callbacks = ReportLines(setup_, telemetry_.get());
    callbacks.is_awaited = [this](const std::string& lease) {
      return group_ &&
             std::ranges::count(group_->Stats().awaited_run_leases, lease) > 0;
    };
    if (!setup_.authority.trial.revision.empty()) {
      callbacks.on_containers_ready = [this] {
        loop_.Submit({.kind = ControlRequest::Kind::kContainersReady},
                     [](const ControlReply&) {});
      };
    }
    callbacks.on_floor = [this](std::size_t lease, std::int64_t floor) {
      loop_.Submit({.kind = ControlRequest::Kind::kFloor,
                    .lease = lease,
                    .generation = floor},
                   [](const ControlReply&) {});
    };
    return callbacks;
  }

  std::vector<DriverLease> Lanes() {
    const std::string agent = std::string("tenure/") + config::BuildVersion();
    const auto tls =
        std::make_shared<access::TlsMaterial>([this] { ReleaseMemoryLater(); });
    std::vector<DriverLease> lanes;
    for (const std::string& name : setup_.leases) {
      DriverLease lane;
      lane.name = name;
      lane.options = setup_.authority;
      lane.options.identity = identity_;
      lane.options.jitter_seed = os::ReadEntropy()[0];
      stores_.push_back(kube::NewLeaseTransport(
          loop_.context(), access_.source.get(), tls, name_space_, name, agent,
          [this](const std::string& note) { Note(note); }));
      lane.store = stores_.back().get();
      if (setup_.settings.watch) {
        watches_.push_back(kube::NewWatchStream(
            loop_.context(), access_.source.get(), tls,
            {name_space_, name, agent}, os::ReadEntropy()[0]));
        lane.watch = watches_.back().get();
      }
      lanes.push_back(std::move(lane));
    }
    return lanes;
  }

  void Note(const std::string& note) const {
    telemetry_->Log(LogLevel::kWarn, "Continued despite a problem",
                    {{"err", note}});
  }

  const SidecarSetup& setup_;
  const cluster::OpenedAccess access_;
  const std::string name_space_;
  const std::string identity_;
  SnapshotBoard board_;
  const std::unique_ptr<Telemetry> telemetry_;
  Loop loop_;
  boost::asio::steady_timer settled_{loop_.context()};
  std::vector<std::unique_ptr<LeaseStore>> stores_;
  std::vector<std::unique_ptr<LeaseWatch>> watches_;
  report::Reporter reporter_;
  const std::unique_ptr<Recorder> new_lease_wait_;
  RunLines run_lines_{telemetry_.get()};
  Recorders recorders_;
  Driver driver_;
  const std::unique_ptr<GroupRuntime> group_;  // null without --group
  std::unique_ptr<server::LocalServer> server_;
  os::Descriptor status_mark_;
  os::Descriptor control_mark_;
};

}  // namespace

int RunSidecar(const SidecarSetup& setup, const Environment& environment,
               cluster::Caller caller) {
  Termination termination;
  const auto refuse = [](const Error& error) {
    for (const std::string& line : Split(error.message, '\n')) {
      config::PrintProblem(line);
    }
    return kExitConfiguration;
  };
  const Result<std::int64_t> files = ShareOpenFiles(
      setup.leases.size() +
          (setup.settings.group.empty() ? 0 : kLeasesLikeAGroup),
      std::int64_t{server::kGrantListeners} * server::kGrantConnections);
  if (!files) return refuse(files.error());
  const Result<void> meant =
      cluster::CheckClusterIsMeant(setup.settings, environment);
  if (!meant) return refuse(meant.error());
  Result<cluster::OpenedAccess> access =
      cluster::OpenAccess(setup.settings, setup.origins, environment, caller);
  if (!access && setup.settings.kubeconfig.empty() &&
      !setup.settings.embedded) {
    access.error().message += ", or try --embedded";
  }
  if (!access) return refuse(access.error());
  // Never destroyed: the process ends by _exit, because threads of cpprestsdk
  // may still use it.
  auto* sidecar = new Sidecar(setup, environment, *std::move(access));
  if (const Result<void> open = sidecar->Open(*files); !open) {
    return refuse(open.error());
  }
  // Text is for people, unless they asked for fewer lines than usual.
  const bool as_text = ChooseFormat(setup.settings, StderrIsTerminal()) ==
                           telemetry::LogFormat::kText &&
                       ChooseLevel(setup.settings) <= LogLevel::kInfo;
  sidecar->Report(as_text);
  return sidecar->Run(&termination);
}

}  // namespace tenure::daemon
