#include "sidecar/manifests/inject/probes.h"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/manifests/workload/wrapped_checks.h"
#include "sidecar/support/base/trial_variable.h"

namespace tenure::inject {
namespace {

using Check = std::vector<std::string>;

// As in Kubernetes, 0 means the default. `probe` may be null.
std::int64_t Setting(const Node* probe, const char* field,
                     std::int64_t fallback) {
  if (probe == nullptr || !Has(*probe, field)) return fallback;
  const std::int64_t value = probe->Find(field)->Integer().value_or(0);
  return value == 0 ? fallback : value;
}

const Node* ProbeOf(const Node& container, const std::string& kind) {
  const std::string field = kind + "Probe";
  return Has(container, field) ? container.Find(field) : nullptr;
}

// For a command or a variable, in which the kubelet expands $(NAME).
std::string WithoutExpansion(std::string_view text) {
  std::string escaped;
  for (const char c : text) escaped.append(c == '$' ? 2 : 1, c);
  return escaped;
}

Result<void> AppendAddress(const Node& container, const Node& action,
                           const std::string& path, Check* check) {
  const Node* port = action.Find("port");
  if (port != nullptr && port->IsString()) {
    const Node* declared = Named(Items(container, "ports"), port->text);
    if (declared == nullptr) {
      return workload::FieldError(path + ".port",
                                  "the container has no port named " +
                                      workload::Quoted(port->text) +
                                      "; declare it, or use the number");
    }
    port = declared->Find("containerPort");
  }
  const std::int64_t number = port != nullptr ? port->Integer().value_or(0) : 0;
  if (number < 1 || number > 65535) {
    return workload::FieldError(path + ".port",
                                "expected a port from 1 to 65535");
  }
  check->push_back("port=" + std::to_string(number));
  if (const std::string host(action.TextAt("host")); !host.empty()) {
    check->push_back("host=" + host);
  }
  return {};
}

Result<void> AppendAction(const Node& container, const Node& probe,
                          const std::string& path, Check* check) {
  if (!Items(probe, "exec.command").empty()) {
    for (const Node& word : Items(probe, "exec.command")) {
      check->push_back("exec=" + word.text);
    }
    return {};
  }
  if (Has(probe, "tcpSocket")) {
    check->emplace_back("tcp=");
    return AppendAddress(container, *probe.Find("tcpSocket"),
                         path + ".tcpSocket", check);
  }
  if (Has(probe, "grpc")) {
    check->push_back("grpc=" + std::string(probe.TextAt("grpc.service")));
    return AppendAddress(container, *probe.Find("grpc"), path + ".grpc", check);
  }
  if (!Has(probe, "httpGet")) {
    return workload::FieldError(
        path, "expected exec, httpGet, tcpSocket or grpc, found none");
  }
  const Node& http = *probe.Find("httpGet");
  const std::string target(http.TextAt("path"));
  check->push_back((http.TextAt("scheme") == "HTTPS" ? "https=" : "http=") +
                   (target.empty() ? "/" : target));
  auto ok = AppendAddress(container, http, path + ".httpGet", check);
  for (const Node& header : Items(http, "httpHeaders")) {
    if (Has(header, "value") && !header.Find("value")->IsString()) {
      return workload::FieldError(
          path + ".httpGet.httpHeaders",
          "expected a string as the value; put it in quotes");
    }
    check->push_back("header=" + std::string(header.TextAt("name")) + ":" +
                     std::string(header.TextAt("value")));
  }
  return ok;
}

// Appends the flags that describe the container's probe of that kind, if any.
Result<void> AppendCheck(const Node& container, const std::string& kind,
                         Node* command) {
  const Node* probe = ProbeOf(container, kind);
  if (probe == nullptr) return {};
  Check check = {
      "delay=" + std::to_string(Setting(probe, "initialDelaySeconds", 0)),
      "period=" + std::to_string(Setting(probe, "periodSeconds", 10)),
      "timeout=" + std::to_string(Setting(probe, "timeoutSeconds", 1)),
      "failures=" + std::to_string(Setting(probe, "failureThreshold", 3))};
  auto ok = AppendAction(container, *probe, kind + "Probe", &check);
  const std::string flag = "--" + kind + "=";
  for (const std::string& item : check) {
    // The kubelet expands $(NAME) in exec probes, but not in the others.
    command->Append(Node::String(
        flag + (item.starts_with("exec=") ? item : WithoutExpansion(item))));
  }
  return ok;
}

Result<void> WrapProbe(const std::string& kind, bool trial, Node* container) {
  const Node* own = ProbeOf(*container, kind);
  const Node* startup = ProbeOf(*container, "startup");
  if (own == nullptr && startup == nullptr && !trial) return {};
  Node command =
      Node::Strings({workload::kProgram, "probe",
                     "--state=" + ProbeStatePath(*container), "--for=" + kind});
  Result<void> ok = AppendCheck(*container, "startup", &command);
  if (ok) ok = AppendCheck(*container, kind, &command);
  if (!ok) return ok;
  // A probe without a check of its own still needs time to start.
  std::int64_t timeout = own == nullptr && startup == nullptr ? 5 : 1;
  for (const Node* probe : {own, startup}) {
    if (probe != nullptr) timeout += Setting(probe, "timeoutSeconds", 1);
  }
  const bool liveness = kind == "liveness";
  const std::int64_t failures =
      liveness && own != nullptr ? Setting(own, "failureThreshold", 3) : 1;
  std::int64_t period = Setting(own, "periodSeconds", 10);
  // See WrappedProbe::trial.
  if (trial) period = std::min<std::int64_t>(period, 2);
  Node wrapped = Node::Map(
      {{"exec", Node::Map({{"command", command}})},
       {"timeoutSeconds", Node::Number(timeout)},
       {"periodSeconds", Node::Number(period)},
       {"successThreshold", Node::Number(Setting(own, "successThreshold", 1))},
       {"failureThreshold", Node::Number(failures)}});
  constexpr char kGrace[] = "terminationGracePeriodSeconds";
  const std::int64_t grace = Setting(own != nullptr ? own : startup, kGrace, 0);
  if (liveness && grace > 0) wrapped.Set(kGrace, Node::Number(grace));
  container->Set(kind + "Probe", std::move(wrapped));
  return {};
}

// The format is in base/trial_variable.h.
std::string Lines(const Check& words) {
  std::string text;
  for (const std::string& word : words) {
    if (!text.empty()) text += '\n';
    for (const char c : word) {
      text += c;
      if (c == '\n') text += ' ';
    }
  }
  return text;
}

// "" without a hook that the kubelet can run.
std::string PreStopText(const Node& container) {
  const Node* hook = container.At("lifecycle.preStop");
  if (hook == nullptr) return "";
  if (Has(*hook, "sleep")) {
    return "sleep=" +
           std::to_string(Setting(hook->Find("sleep"), "seconds", 0));
  }
  Check words;
  if (Has(*hook, "tcpSocket") || !AppendAction(container, *hook, "", &words)) {
    return "";
  }
  return WithoutExpansion(Lines(words));
}

}  // namespace

bool IsOnTrial(const Node& container, const workload::PodRequest& request) {
  return request.on_trial.contains(std::string(container.TextAt("name")));
}

bool HasProbeToWrap(const Node& container,
                    const workload::PodRequest& request) {
  const auto unwrapped = [&](const char* kind) {
    const Node* probe = ProbeOf(container, kind);
    return probe != nullptr && !(workload::RunsTenure(container, "command") &&
                                 workload::RunsTenure(*probe, "exec.command"));
  };
  if (IsOnTrial(container, request) &&
      (!workload::RunsTenure(container, "command") ||
       Named(Items(container, "env"), kTrialVariable) == nullptr)) {
    return true;
  }
  return request.wrap_probes &&
         (unwrapped("liveness") || unwrapped("startup") ||
          (request.standby_ready && unwrapped("readiness")));
}

std::array<TrialVariable, 3> TrialVariablesOf(const Node& container) {
  const std::int64_t delay = workload::LivenessDelay(container);
  return {{{kTrialStartVariable, delay == 0 ? "" : std::to_string(delay)},
           {kTrialChecksVariable, Lines(workload::ReadinessWords(container))},
           {kPreStopVariable, PreStopText(container)}}};
}

std::string ProbeStatePath(const Node& container) {
  return "/run/tenure-probe/" + std::string(container.TextAt("name"));
}

Result<void> WrapProbes(const workload::PodRequest& request, Node* container) {
  Result<void> ok = WrapProbe("liveness", /*trial=*/false, container);
  if (ok && request.standby_ready)
    ok = WrapProbe("readiness", IsOnTrial(*container, request), container);
  // The kubelet would not run it again after it passed on a standby.
  container->Erase("startupProbe");
  return ok;
}

}  // namespace tenure::inject
