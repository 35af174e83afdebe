#include "lab/drill/server.h"

#include <sys/wait.h>

#include <chrono>
#include <csignal>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "sidecar/support/base/text.h"
#include "sidecar/support/http/client.h"
#include "sidecar/support/http/json.h"
#include "sidecar/support/os/whole_file.h"

namespace tenure::drill {
namespace {

constexpr Duration kStarting = std::chrono::seconds(30);
constexpr Duration kApiLimit = std::chrono::seconds(10);
constexpr char kKubeconfig[] = "/dev.kubeconfig";

// The port that a child of ours prints when it is ready.
std::uint16_t PortOf(Child child, const std::string& what,
                     const std::string& log) {
  // "http://127.0.0.1:8001", or the number alone.
  const std::string line = child.out.Read(kStarting).value_or("");
  const auto port = ReadNumber<std::uint16_t>(
      std::string_view(line).substr(line.rfind(':') + 1));
  if (port) return *port;
  throw DrillEnded("expected " + what + " to start, found: " + LastLine(log));
}

}  // namespace

ChildOrder DrillServer::Order(const std::string& name) const {
  ChildOrder order;
  order.log = folder_ + "/" + name + ".log";
  return order;
}

void DrillServer::Start() {
  ChildOrder order = Order("dev");
  order.words = {"dev", "--faults", "--kubeconfig-out", folder_ + kKubeconfig};
  port_ = PortOf(StartChild(order), "tenure dev", order.log);
}

std::string DrillServer::KubeconfigFor(const std::string& who, bool relayed) {
  std::string path = folder_ + kKubeconfig;
  if (!relayed) return path;
  StartRelay(who);
  std::string text = os::ReadWholeFile(path).value_or("");
  const std::string direct = ":" + std::to_string(port_);
  const std::size_t at = text.find(direct);
  if (at != std::string::npos) {
    text.replace(at, direct.size(), ":" + std::to_string(relays_[who].port));
  }
  path = folder_ + "/" + who + ".kubeconfig";
  const Result<void> written = os::WriteWholeFile(path, text);
  if (!written) throw DrillEnded(written.error().message);
  return path;
}

void DrillServer::SignalRelay(const std::string& who, int signal) {
  const auto found = relays_.find(who);
  if (found == relays_.end() || found->second.pid == 0) return;
  ::kill(found->second.pid, signal);
  if (signal != SIGKILL) return;
  ::waitpid(found->second.pid, nullptr, 0);
  found->second.pid = 0;
}

void DrillServer::StartRelay(const std::string& who) {
  Relay& relay = relays_[who];
  ChildOrder order = Order("relay-" + who);
  order.words = {"drill-relay", std::to_string(relay.port),
                 std::to_string(port_)};
  Child child = StartChild(order);
  relay.pid = child.pid;
  relay.port = PortOf(std::move(child), "a relay", order.log);
}

std::string DrillServer::Call(const std::string& method,
                              const std::string& target,
                              const std::string& body) {
  const auto answer =
      http::Ask({.port = port_},
                {.target = target, .method = method, .body = body}, kApiLimit);
  if (!answer) throw DrillEnded(answer.error().message);
  if (answer->status / 100 == 2) return answer->body;
  throw DrillEnded("expected " + method + " " + target + " to succeed, found " +
                   std::to_string(answer->status));
}

void DrillServer::AddFault(const std::string& json) {
  Call("POST", "/faults", json);
}

void DrillServer::ClearFaults() { Call("DELETE", "/faults"); }

std::int64_t DrillServer::Strikes() {
  const auto document = http::JsonOrNull(Call("GET", "/faults"));
  std::int64_t sum = 0;
  for (const auto& fault : http::Member(document, "faults")) {
    sum += fault.value("strikes", std::int64_t{0});
  }
  return sum;
}

void DrillServer::DeleteLease(const std::string& name) {
  Call("DELETE",
       "/apis/coordination.k8s.io/v1/namespaces/default/leases/" + name);
}

}  // namespace tenure::drill
