#include "sidecar/daemon/start_report.h"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "sidecar/config/build_info.h"
#include "sidecar/core/authority/lease_set.h"
#include "sidecar/core/authority/renewal_schedule.h"
#include "sidecar/daemon/telemetry/telemetry.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/text.h"

namespace tenure::daemon {
namespace {

using telemetry::LogLevel;

std::string PortText(std::uint16_t port) {
  return port == 0 ? "" : std::to_string(port);
}

std::string GroupText(const config::SidecarSetup& setup) {
  if (setup.settings.group.empty()) return "";
  return (setup.leases.empty() ? "group " : " and group ") +
         setup.settings.group;
}

std::string Arithmetic(const StartFacts& facts) {
  return RenewalSchedule(facts.setup.authority.times, 0).Explain();
}

std::string Indented(const std::string& text) {
  std::string result;
  bool fresh = true;
  for (char c : text) {
    if (fresh) result += "  ";
    result += c;
    fresh = c == '\n';
  }
  return result;
}

// Several spaces line up columns for people; a log value needs one line.
std::string JoinedLines(const std::string& text) {
  std::string result;
  for (char c : text) {
    if (c == '\n') {
      result += "; ";
    } else if (c != ' ' || !result.ends_with(' ')) {
      result += c;
    }
  }
  while (result.ends_with("; ")) result.resize(result.size() - 2);
  return result;
}

}  // namespace

std::string CurlLine(const StartFacts& facts) {
  if (facts.setup.leases.empty()) return "";
  const std::string query = facts.setup.leases.size() == 1
                                ? ""
                                : "?lease=" + facts.setup.leases.front();
  const std::string quoted = query.empty() ? "" : "'";
  if (!facts.status_socket.empty()) {
    return "curl --unix-socket " + facts.status_socket + " " + quoted +
           "http://localhost/v1/generation" + query + quoted;
  }
  if (facts.status_port == 0) return "";
  return "curl " + quoted + "http://127.0.0.1:" + PortText(facts.status_port) +
         "/v1/generation" + query + quoted;
}

std::string StartText(const StartFacts& facts) {
  const config::SidecarSetup& setup = facts.setup;
  std::string text = std::string("tenure ") + config::BuildVersion() + ": " +
                     (setup.policy == LeaseSetPolicy::kAny ? "any of " : "") +
                     Joined(setup.leases, ",") + GroupText(setup) +
                     " in namespace " + facts.name_space + " on " +
                     facts.api_server + "\n" + Indented(Arithmetic(facts));
  if (!facts.status_socket.empty()) {
    text += "  status      = " + facts.status_socket + "\n";
  }
  if (!facts.control_socket.empty()) {
    text += "  control     = " + facts.control_socket + "\n";
  }
  if (facts.probe_port != 0) {
    text += "  probes      = port " + std::to_string(facts.probe_port) + "\n";
  }
  const std::string curl = CurlLine(facts);
  if (!curl.empty()) text += "Read the generation with\n  " + curl + "\n";
  if (!curl.empty() && facts.status_port != 0) {
    text += "The status port is 127.0.0.1:" + PortText(facts.status_port) +
            ". In an injected pod, use the socket in\n$TENURE_SOCKET, or open "
            "the port with tenure.dev/flags: --status-tcp.\n";
  }
  if (facts.embedded) {
    text +=
        "The API server runs in memory, and ends with this process. "
        "Generations start above\nits resource version, so the first is not "
        "1.\n";
  }
  return text;
}

void LogStart(const StartFacts& facts, telemetry::Telemetry* telemetry) {
  const config::SidecarSetup& setup = facts.setup;
  telemetry->Log(LogLevel::kInfo, "Started",
                 {{"version", config::BuildVersion()},
                  {"revision", config::BuildRevision()},
                  {"leases", Joined(setup.leases, ",")},
                  {"group", setup.settings.group},
                  {"namespace", facts.name_space},
                  {"holderIdentity", facts.identity},
                  {"server", facts.api_server}});
  const auto& times = setup.authority.times;
  telemetry->Log(
      LogLevel::kInfo, "Using lease timings",
      {{"leaseDurationMs", std::to_string(WholeMs(std::chrono::seconds(
                               times.lease_duration_seconds)))},
       {"renewDeadlineMs", std::to_string(WholeMs(times.renew_deadline))}});
  telemetry->Log(LogLevel::kDebug, "Computed lease timings",
                 {{"arithmetic", JoinedLines(Arithmetic(facts))}});
  telemetry->Log(LogLevel::kInfo, "Started listening",
                 {{"statusSocket", facts.status_socket},
                  {"controlSocket", facts.control_socket},
                  {"statusPort", PortText(facts.status_port)},
                  {"probePort", PortText(facts.probe_port)},
                  {"readGeneration", CurlLine(facts)}});
}

}  // namespace tenure::daemon
