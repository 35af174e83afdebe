#include "sidecar/manifests/workload/ports.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/manifests/workload/process.h"
#include "sidecar/support/base/text.h"

namespace tenure::workload {
namespace {

using Containers = std::vector<const Node*>;

void AddDeclared(const Containers& containers, PortOwner owner,
                 PodPorts* ports) {
  for (const Node* container : containers) {
    for (const Node& port : Items(*container, "ports")) {
      const std::string number =
          std::to_string(CountAt(port, "containerPort", 0));
      const PortOwner first = ports->known.emplace(number, owner).first->second;
      if (Has(port, "name")) ports->known.emplace(port.TextAt("name"), first);
    }
  }
}

void AddProbed(const Containers& containers, PortOwner owner, PodPorts* ports) {
  const auto add = [&](std::string_view port) {
    if (ReadNumber<std::int64_t>(port)) ports->known.emplace(port, owner);
  };
  for (const Node* container : containers) {
    for (const std::string probe :
         {"startupProbe", "livenessProbe", "readinessProbe"}) {
      add(PortOfProbe(*container, probe));
      // A wrapped probe has words such as --liveness=port=8080.
      const Node* wrapped = container->Find(probe);
      if (wrapped == nullptr || !RunsTenure(*wrapped, "exec.command")) continue;
      for (const Node& word : Items(*wrapped, "exec.command")) {
        std::string_view rest = word.text;
        TakeUntil(&rest, "=");
        if (TakeUntil(&rest, "=") == "port") add(rest);
      }
    }
  }
}

bool DeclaresPorts(const Node* container) {
  return !Items(*container, "ports").empty();
}

}  // namespace

PortOwner PodPorts::OwnerOf(const std::string& target) const {
  const auto found = known.find(target);
  if (found != known.end()) return found->second;
  return ReadNumber<std::int64_t>(target) ? rest : PortOwner::kNobody;
}

PodPorts PortsOf(const Subject& subject) {
  PodPorts ports;
  Containers leaders;
  for (const Guarded& one : subject.Leaders()) {
    leaders.push_back(one.container);
    if (one.exec->IsDirect() || one.exec->ExecUsesGroup()) {
      ports.follow_role_label = false;
    }
    const Process* holder = one.exec->IsDirect() ? one.exec : subject.Sidecar();
    if (holder == nullptr) continue;
    const auto own = ReadVisibleSettings(*holder).loaded.settings.probe_port;
    ports.known.emplace(std::to_string(own), PortOwner::kOther);
  }
  if (leaders.empty()) return ports;
  ports.has_leader = true;
  Containers others;
  for (const auto& [container, path] : ContainersOf(subject.pod)) {
    if (HasReservedName(*container)) {
      AddDeclared({container}, PortOwner::kOther, &ports);
    } else if (std::ranges::count(leaders, container) == 0 &&
               (!path.starts_with("spec.init") ||
                IsNativeSidecar(*container))) {
      others.push_back(container);
    }
  }
  // The first claim counts, so that no Service loses a port that works.
  AddDeclared(others, PortOwner::kOther, &ports);
  AddDeclared(leaders, PortOwner::kLeader, &ports);
  AddProbed(others, PortOwner::kOther, &ports);
  AddProbed(leaders, PortOwner::kLeader, &ports);
  // A container that declares ports is taken to declare all of them.
  ports.rest = others.empty() || (std::ranges::all_of(others, DeclaresPorts) &&
                                  std::ranges::none_of(leaders, DeclaresPorts))
                   ? PortOwner::kLeader
                   : PortOwner::kUnknown;
  return ports;
}

std::string PortOfProbe(const Node& container, const std::string& probe) {
  const Node* own = container.Find(probe);
  if (own == nullptr) return "";
  for (const char* action : {"httpGet", "tcpSocket", "grpc"}) {
    const Node* one = own->Find(action);
    if (one != nullptr && !Has(*one, "host") && Has(*one, "port")) {
      return one->Find("port")->text;
    }
  }
  return "";
}

}  // namespace tenure::workload
