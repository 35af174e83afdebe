// `tenure monitor`: reads the overview of jobs again and again, and serves it
// as metrics.
#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <expected>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/admin/admin_client.h"
#include "sidecar/admin/runs/failure_history.h"
#include "sidecar/admin/runs/monitor_server.h"
#include "sidecar/admin/runs/overview.h"
#include "sidecar/admin/runs/overview_metrics.h"
#include "sidecar/admin/runs/overview_text.h"
#include "sidecar/admin/runs/public_keys.h"
#include "sidecar/cli/verbs.h"
#include "sidecar/config/lease_name.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/daemon/startup_memory.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/listening_socket.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/pause.h"

namespace tenure::cli {
namespace {

constexpr char kUsualListen[] = "127.0.0.1:7423";
constexpr char kUsualInterval[] = "30s";
constexpr Duration kListTimeout = std::chrono::seconds(10);  // of one page
constexpr Duration kPauseAfterFailure = std::chrono::seconds(5);
constexpr Duration kShortestValidity = std::chrono::minutes(2);
constexpr int kValidIntervals = 4;

std::vector<config::FlagSpec> MonitorFlags() {
  std::vector<config::FlagSpec> flags{
      {"listen", 0, "ADDRESS:PORT",
       "Where to serve /metrics. :7423 means every address.", kUsualListen},
      {"interval", 0, "DURATION", "The pause between two readings.",
       kUsualInterval},
      {"show-key", 0, "NAMESPACE/GROUP/KEY",
       "Name this key in full. Repeat the flag for several.", ""}};
  for (config::FlagSpec& flag : admin::ClusterFlags()) {
    if (flag.name == "namespace") {
      flag.help = "Only this namespace. Repeat the flag for several.";
      flag.fallback = "all";
    }
    flags.push_back(std::move(flag));
  }
  return flags;
}

struct MonitorSettings {
  std::string host;  // empty: every address
  std::uint16_t port = 0;
  Duration interval{0};
  std::vector<std::string> namespaces;  // empty: all
  admin::ShownKeys shown;
};

Result<admin::ShownKeys> ReadShownKeys(const config::ParsedFlags& flags) {
  admin::ShownKeys shown;
  if (!flags.given.contains("show-key")) return shown;
  for (const std::string& path : flags.given.at("show-key")) {
    const std::size_t first = path.find('/');
    const std::size_t second = path.find('/', first + 1);
    if (second == std::string::npos || first == 0 || second == first + 1 ||
        second + 1 == path.size()) {
      return config::Usage(
          "--show-key: expected NAMESPACE/GROUP/KEY, such as "
          "shop/orders/digest, found \"" +
          OneLine(path, 80) + "\"");
    }
    shown.insert(path);
  }
  return shown;
}

Result<MonitorSettings> ReadMonitorSettings(const config::ParsedFlags& flags) {
  MonitorSettings settings;
  const std::string listen = config::FlagValue(flags, "listen", kUsualListen);
  const std::size_t colon = listen.rfind(':');
  const auto port = ReadNumber<std::uint16_t>(listen.substr(colon + 1));
  std::string host = listen.substr(0, colon);
  const bool v6 = host.starts_with('[') && host.ends_with(']');
  if (v6) host = host.substr(1, host.size() - 2);
  in6_addr parsed{};
  if (colon == std::string::npos || !port ||
      (colon > 0 &&
       ::inet_pton(v6 ? AF_INET6 : AF_INET, host.c_str(), &parsed) != 1)) {
    return config::Usage(
        "--listen: expected an IP address and a port, such as 127.0.0.1:7423, "
        "[::1]:7423 or :7423, found \"" +
        OneLine(listen, 80) + "\"");
  }
  settings.host = host;
  settings.port = *port;
  const Result<Duration> interval =
      config::DurationFlag(flags, "interval", kUsualInterval);
  if (!interval) return std::unexpected(interval.error());
  if (*interval < std::chrono::seconds(1) ||
      *interval > std::chrono::hours(1)) {
    return config::Usage("--interval: expected 1s to 1h");
  }
  settings.interval = *interval;
  const Result<admin::ShownKeys> shown = ReadShownKeys(flags);
  if (!shown) return std::unexpected(shown.error());
  settings.shown = *shown;
  if (!flags.given.contains("namespace")) return settings;
  for (const std::string& name : flags.given.at("namespace")) {
    if (const Result<void> ok = config::CheckNamespace(name); !ok) {
      return config::Usage("--namespace: " + ok.error().message);
    }
    if (std::ranges::count(settings.namespaces, name) == 0) {
      settings.namespaces.push_back(name);
    }
  }
  return settings;
}

Result<http::ListeningSocket> ListenForScrapes(
    const MonitorSettings& settings) {
  if (settings.host.empty()) {
    return http::ListenOnEveryAddress(settings.port, "--listen");
  }
  auto socket =
      http::ListenOnTcp(settings.host.c_str(), settings.port, "--listen");
  if (!socket) return std::unexpected(socket.error());
  if (!*socket) {
    return Fail(ErrorCode::kUnavailable, "--listen: this machine has no IPv6");
  }
  return **std::move(socket);
}

// Returns the lines for the log, or the error of a failed reading.
Result<std::vector<std::string>> ReadAndPublish(const MonitorSettings& settings,
                                                admin::AdminClient* client,
                                                admin::FailureHistory* failures,
                                                admin::MonitorServer* server) {
  const WallTime began = os::ReadClocks().wall;
  const bool all = settings.namespaces.empty();
  Result<admin::JobOverview> overview = admin::ReadOverview(
      all ? std::vector{client->name_space()} : settings.namespaces, all,
      &client->api(), {}, settings.shown);
  if (!overview) {
    server->Withdraw();
    return std::unexpected(overview.error());
  }
  admin::HideKeys(settings.shown, &overview->jobs);
  admin::AddRemoveCommands({}, &*overview);
  failures->Update(overview->jobs);
  // The heap cannot reuse the reading's small blocks for a large text.
  daemon::ReleaseStartupMemory();
  server->Publish(
      admin::OverviewMetrics(*overview, *failures, began), began,
      {os::ReadClocks().instant,
       std::max(kValidIntervals * settings.interval, kShortestValidity)});
  std::vector<std::string> lines = admin::ForbiddenNotes(*overview);
  lines.push_back("jobs found: " + std::to_string(overview->jobs.size()));
  return lines;
}

}  // namespace

int RunMonitor(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, MonitorFlags(), &MonitorHelp, 0);
  if (!flags) return flags.error();
  const Result<MonitorSettings> settings = ReadMonitorSettings(*flags);
  if (!settings) return config::Refuse(settings.error().message, kExitUsage);
  // It has nothing to save, and as a container's first process it would ignore
  // these without a handler.
  for (const int number : {SIGTERM, SIGINT}) {
    std::signal(number, [](int) { std::_Exit(kExitOk); });
  }
  auto client =
      admin::AdminClient::Open(*flags, call.environment, kListTimeout);
  if (!client) return client.error();
  Result<http::ListeningSocket> socket = ListenForScrapes(*settings);
  if (!socket) {
    return config::Refuse(socket.error().message, kExitConfiguration);
  }
  const std::string address = HostAndPort(settings->host, socket->port());
  admin::MonitorServer server;
  if (const Result<void> started = server.Start(&*socket); !started) {
    return config::Refuse(started.error().message, kExitConfiguration);
  }
  config::PrintProblem("serving /metrics on " + address);
  admin::FailureHistory failures;
  std::vector<std::string> logged;
  while (true) {
    const auto read = ReadAndPublish(*settings, &*client, &failures, &server);
    const std::vector<std::string> lines =
        read ? *read : std::vector{read.error().message};
    if (std::exchange(logged, lines) != lines) {
      std::ranges::for_each(lines, &config::PrintProblem);
    }
    daemon::ReleaseStartupMemory();
    os::Pause(read ? settings->interval
                   : std::min(settings->interval, kPauseAfterFailure));
  }
}

config::VerbHelp MonitorHelp() {
  return config::HelpText(
      "monitor [FLAGS]",
      "Serves the verdict of `tenure runs -A` as Prometheus metrics, for the\n"
      "alerts on jobs. It needs permission to list Leases, CronJobs and Jobs.\n"
      "Keys without a schedule appear only by prefix, as mail:*.\n"
      "\n"
      "It runs until it is stopped. Exits with 64 for wrong usage, and 78 if\n"
      "it has no cluster or cannot listen.\n",
      MonitorFlags(), "  tenure monitor -n shop -n billing --listen :7423\n");
}

}  // namespace tenure::cli
