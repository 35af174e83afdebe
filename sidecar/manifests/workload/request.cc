#include "sidecar/manifests/workload/request.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <span>
#include <string_view>
#include <utility>

#include "sidecar/config/closest_name.h"
#include "sidecar/config/exec_settings.h"
#include "sidecar/config/lease_name.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/setting_table.h"
#include "sidecar/config/settings.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/manifests/workload/kinds.h"
#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/manifests/workload/pod_parts.h"
#include "sidecar/manifests/workload/start_check.h"
#include "sidecar/manifests/workload/trial_request.h"
#include "sidecar/manifests/workload/unguarded_work.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/cron/job_spec.h"
#include "sidecar/support/yaml/parse.h"

namespace tenure::workload {
namespace {

constexpr std::size_t kMaxAnnotationBytes = 4096;

using Values = std::map<std::string, std::string>;

std::vector<std::string> Words(std::string text, bool at_commas = false) {
  std::ranges::replace_if(
      text, [&](char c) { return IsSpace(c) || (at_commas && c == ','); }, ' ');
  std::vector<std::string> words = Split(text, ' ');
  std::erase(words, "");
  return words;
}

std::string ValueOf(const PodRequest& request, const std::string& name) {
  const auto found = request.annotations.find(name);
  return found == request.annotations.end() ? "" : found->second;
}

// `name`, or its form for one container if the pod has that.
std::string NameFor(const PodRequest& request, const std::string& name,
                    const std::string& container) {
  const std::string own = name + "." + container;
  return request.annotations.contains(own) ? own : name;
}

std::unexpected<Error> UnknownAnnotation(const std::string& key) {
  std::vector<std::string> known;
  for (const AnnotationSpec& spec : AnnotationTable()) {
    known.push_back(kAnnotationPrefix + std::string(spec.name));
  }
  const std::string meant =
      ResemblesAnnotation(key) ? config::ClosestName(key, known) : "";
  return FieldError("metadata.annotations[" + key + "]",
                    "there is no such annotation; " +
                        (meant.empty() ? "use one of " + Joined(known)
                                       : "did you mean " + meant + "?"));
}

bool IsJobOption(std::string_view name) {
  return std::ranges::any_of(
      cron::kJobOptions,
      [&](const cron::JobOption& option) { return name == option.flag; });
}

Result<Values> ReadValues(const Node& pod) {
  Values values;
  if (!Has(pod, "metadata.annotations")) return values;
  const Node& all = *pod.At("metadata.annotations");
  if (!all.IsMap()) {
    return FieldError("metadata.annotations",
                      "expected a mapping, found " + all.Description() +
                          "; write each annotation as KEY: VALUE");
  }
  for (std::size_t i = 0; i < all.keys.size(); ++i) {
    const std::string& key = all.keys[i].text;
    const Node& value = all.items[i];
    if (!key.starts_with(kAnnotationPrefix)) {
      if (ResemblesAnnotation(key)) return UnknownAnnotation(key);
      continue;
    }
    const std::string name = key.substr(sizeof kAnnotationPrefix - 1);
    const AnnotationSpec* spec = FindAnnotation(name);
    if (spec == nullptr) return UnknownAnnotation(key);
    if (!value.IsString()) {
      return AnnotationError(name,
                             "expected a string, found " + value.Description() +
                                 (value.unquoted ? "; put it in quotes" : ""));
    }
    if (value.text.size() > kMaxAnnotationBytes) {
      return AnnotationError(name, "expected at most 4096 bytes, found more");
    }
    if (value.text.empty() && IsJobOption(spec->name)) {
      return AnnotationError(name, "it is empty; give a value, or remove it");
    }
    const std::vector<std::string> choices = Split(spec->choices, '|');
    if (!choices.empty() && std::ranges::count(choices, value.text) == 0) {
      return AnnotationError(name, "expected " + config::OrList(spec->choices) +
                                       ", found " + Quoted(value.text));
    }
    values[name] = value.text;
  }
  return values;
}

Result<std::vector<std::string>> ReadWords(const PodRequest& request,
                                           const std::string& name) {
  const std::string text = ValueOf(request, name);
  if (text.find_first_of("\"'") != std::string::npos) {
    return AnnotationError(
        name,
        "remove the quotes; no shell reads the value, and "
        "each space begins a new word. For a word with spaces, write "
        "$(NAME) and set NAME in the container's env");
  }
  return Words(text);
}

Result<std::vector<std::string>> ReadCommand(const PodRequest& request,
                                             const std::string& name) {
  const std::string text = ValueOf(request, name);
  if (!text.starts_with('[') && !text.contains('"') && !text.contains('\'')) {
    return Words(text);
  }
  const yaml::Parsed list = yaml::ParseJson(text);
  if (!list || !list->IsList() ||
      !std::ranges::all_of(list->items, &Node::IsString)) {
    return AnnotationError(
        name,
        "no shell reads the value; write words without quotes, or for `tenure "
        R"(inject` a JSON list such as ["nginx","-g","daemon off;"])");
  }
  std::vector<std::string> words;
  for (const Node& word : list->items) words.push_back(word.text);
  return words;
}

// Each is one word, because an expression has spaces.
std::vector<std::string> JobFlags(const PodRequest& request,
                                  const std::string& container) {
  std::vector<std::string> words;
  for (const cron::JobOption& option : cron::kJobOptions) {
    const std::string name = NameFor(request, option.flag, container);
    if (!request.annotations.contains(name)) continue;
    words.push_back(std::string("--") + option.flag + "=" +
                    ValueOf(request, name));
  }
  return words;
}

// Names the right annotation for a flag that only the other program knows.
Result<void> CheckFlagsBelongIn(const std::string& name,
                                const std::vector<std::string>& words,
                                const std::vector<config::FlagSpec>& known) {
  const bool sidecar = name == "flags";
  const std::vector<config::FlagSpec> others =
      sidecar ? config::ExecFlags() : config::SettingFlags();
  for (const std::string& word : words) {
    const std::string flag = word.substr(0, word.find('='));
    const auto is_it = [&](const config::FlagSpec& spec) {
      return flag == "--" + spec.name || flag == "--no-" + spec.name;
    };
    if (std::ranges::any_of(known, is_it) ||
        std::ranges::none_of(others, is_it)) {
      continue;
    }
    const char* const other = sidecar ? "exec-flags" : "flags";
    return AnnotationError(name, flag + " belongs in tenure.dev/" +
                                     (flag == "--group" ? "group" : other));
  }
  return {};
}

Result<config::ParsedFlags> ParseAnnotatedFlags(
    const std::string& name, const std::vector<std::string>& words,
    const std::vector<config::FlagSpec>& known) {
  if (words.empty()) return config::ParsedFlags{};
  Result<config::ParsedFlags> flags = config::ParseFlags(known, words);
  if (!flags) {
    const Result<void> placed = CheckFlagsBelongIn(name, words, known);
    if (!placed) return std::unexpected(placed.error());
    return AnnotationError(name, flags.error().message);
  }
  if (!flags->positionals.empty() || std::ranges::count(words, "--") > 0) {
    return AnnotationError(
        name,
        "expected only flags, found " +
            Quoted(flags->positionals.empty() ? "--" : flags->positionals[0]));
  }
  return flags;
}

Result<void> CheckLeaseNames(const std::string& list) {
  // The comma makes Split keep a final empty name.
  const std::vector<std::string> names = Split(list + ",", ',');
  if (names.size() > config::kMaxSettingList) {
    return AnnotationError("lease", "expected at most 64 leases, found more");
  }
  for (const std::string& name : names) {
    if (const auto ok = config::CheckLeaseName(name); !ok) {
      return AnnotationError("lease", ok.error().message);
    }
    if (std::ranges::count(names, name) > 1) {
      return AnnotationError("lease",
                             Quoted(name) + " appears twice; write it once");
    }
  }
  return {};
}

Result<void> ReadSidecar(PodRequest* request) {
  std::vector<std::string>& arguments = request->sidecar_arguments;
  arguments = {"run"};
  if (request->annotations.contains("lease")) {
    if (auto ok = CheckLeaseNames(ValueOf(*request, "lease")); !ok) return ok;
    arguments.insert(arguments.end(), {"--lease", ValueOf(*request, "lease")});
  }
  if (request->annotations.contains("group")) {
    const std::string group = ValueOf(*request, "group");
    if (!config::CheckNamespace(group)) {
      return AnnotationError("group",
                             "expected at most 63 lower-case letters, digits "
                             "and inner dashes, found " +
                                 Quoted(group));
    }
    arguments.insert(arguments.end(), {"--group", group});
  }
  const auto words = ReadWords(*request, "flags");
  if (!words) return std::unexpected(words.error());
  const auto flags =
      ParseAnnotatedFlags("flags", *words, config::SettingFlags());
  if (!flags) return std::unexpected(flags.error());
  if (flags->given.contains("lease")) {
    return AnnotationError(
        "flags", "--lease belongs in tenure.dev/lease; for several: a,b");
  }
  if (flags->given.contains("group")) {
    return AnnotationError("flags", "--group belongs in tenure.dev/group");
  }
  arguments.insert(arguments.end(), words->begin(), words->end());
  // FindStartProblem refuses the flags if this is not the port that they open.
  const std::uint16_t port =
      ReadNumber<std::uint16_t>(config::FlagValue(*flags, "probe-port", ""))
          .value_or(0);
  request->probe_port = port != 0 ? port : config::Settings{}.probe_port;
  return {};
}

// With --direct, `tenure exec` also takes the sidecar's flags.
Result<config::ParsedFlags> ReadExecFlags(
    const std::string& annotation, const std::vector<std::string>& words) {
  const bool direct = std::ranges::any_of(words, [](const std::string& word) {
    return word == "--direct" || word.starts_with("--direct=");
  });
  return ParseAnnotatedFlags(
      annotation, words,
      direct ? config::DirectExecFlags() : config::ExecFlags());
}

// Reads `exec` or `control`.
Result<std::vector<std::string>> ReadContainerNames(const Node& pod,
                                                    const std::string& name,
                                                    PodRequest* request) {
  const std::span<const Node> regular = Items(pod, "spec.containers");
  if (ValueOf(*request, name) == "true") {
    request->annotations[name] = DefaultContainer(pod).TextAt("name");
  }
  std::vector<std::string> known;
  for (const auto list : {regular, Items(pod, "spec.initContainers")}) {
    for (const Node& one : list) known.emplace_back(one.TextAt("name"));
  }
  std::erase(known, "tenure");
  std::erase(known, "tenure-install");
  std::vector<std::string> names = Words(ValueOf(*request, name), true);
  for (const std::string& one : names) {
    if (std::ranges::count(known, one) > 0) continue;
    return AnnotationError(name, "there is no container " + Quoted(one) +
                                     "; use one of " + Joined(known));
  }
  if (names.empty() && name == "exec" && request->annotations.contains(name)) {
    return AnnotationError(
        name, "it is empty; name the container that waits for the lease: " +
                  Joined(known, " or "));
  }
  request->controllers.insert(names.begin(), names.end());
  return names;
}

Result<void> ReadControllers(const Node& pod, PodRequest* request) {
  if (request->annotations.contains("group") &&
      Words(ValueOf(*request, "control"), true).empty()) {
    request->annotations["control"] = "true";
  }
  auto containers = ReadContainerNames(pod, "control", request);
  if (containers) containers = ReadContainerNames(pod, "exec", request);
  if (!containers) return std::unexpected(containers.error());
  std::set<std::string> run_ids;
  for (const std::string& container : *containers) {
    if (request->exec.contains(container)) continue;
    const std::string name = NameFor(*request, "exec-flags", container);
    auto words = ReadWords(*request, name);
    if (!words) return std::unexpected(words.error());
    const auto flags = ReadExecFlags(name, *words);
    if (!flags) return std::unexpected(flags.error());
    if (config::FlagIsOn(*flags, "once") &&
        !run_ids.insert(config::FlagValue(*flags, "run-id", "")).second) {
      return AnnotationError(
          name,
          "two containers have --once with the same run id, so the second "
          "would be skipped; give each its own --run-id in "
          "tenure.dev/exec-flags.CONTAINER");
    }
    const std::string lease = ValueOf(*request, "lease");
    const bool several =
        lease.contains(',') && !flags->given.contains("lease") &&
        !flags->given.contains("lock") && !flags->given.contains("shards");
    if (several) words->insert(words->begin(), {"--lease", lease});
    std::ranges::move(JobFlags(*request, container),
                      std::back_inserter(*words));
    const bool scheduled = std::ranges::any_of(
        *words,
        [](const std::string& word) { return word.starts_with("--schedule"); });
    auto command =
        ReadCommand(*request, NameFor(*request, "command", container));
    if (!command) return std::unexpected(command.error());
    const bool direct = config::FlagIsOn(*flags, "direct");
    request->exec[container] = {
        .flags = *std::move(words),
        .command = *std::move(command),
        .direct = direct,
        .needs_token = direct && !flags->given.contains("kubeconfig"),
        .shards = flags->given.contains("shards"),
        .scheduled = scheduled,
        .names_leases = several};
  }
  return {};
}

// No annotation may be without effect.
Result<void> CheckScopes(const PodRequest& request) {
  for (const auto& [name, value] : request.annotations) {
    if (FindAnnotation(name)->scope == AnnotationSpec::Scope::kPod) continue;
    if (request.exec.empty()) {
      return AnnotationError(name,
                             "it needs tenure.dev/exec; add that with the name "
                             "of the container that waits for the lease");
    }
    const std::size_t dot = name.find('.');
    if (dot != std::string::npos &&
        !request.exec.contains(name.substr(dot + 1))) {
      return AnnotationError(name, "tenure.dev/exec does not name " +
                                       Quoted(name.substr(dot + 1)) +
                                       "; add it there");
    }
  }
  if (request.standby_ready && !request.wrap_probes) {
    return AnnotationError(
        "standby", "ready needs a wrapped probe; remove tenure.dev/probes");
  }
  return {};
}

bool IsDigits(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, IsDigit);
}

bool IsQuantity(std::string_view text) {
  for (const std::string_view unit :
       {"Ki", "Mi", "Gi", "Ti", "m", "k", "M", "G", "T"}) {
    if (!text.ends_with(unit)) continue;
    text.remove_suffix(unit.size());
    break;
  }
  const bool fraction = text.contains('.');
  return IsDigits(TakeUntil(&text, ".")) && (!fraction || IsDigits(text));
}

Result<void> ReadResourcesAndUser(const Node& pod, PodRequest* request) {
  request->resources = yaml::Literal(
      "{requests: {cpu: 10m, memory: 16Mi}, limits: {memory: 32Mi}}");
  // The sidecar shares a budget of the whole pod, which may have no room left
  // for a request of its own.
  for (const std::string resource : {"cpu", "memory"}) {
    if (!Has(pod, "spec.resources.requests." + resource) &&
        !Has(pod, "spec.resources.limits." + resource)) {
      continue;
    }
    for (Node& group : request->resources.items) group.Erase(resource);
  }
  for (const std::string& item : Words(ValueOf(*request, "resources"), true)) {
    std::string_view quantity = item;
    Node* group = request->resources.Find(TakeUntil(&quantity, "."));
    const std::string_view resource = TakeUntil(&quantity, "=");
    if (group == nullptr || !IsQuantity(quantity) ||
        (resource != "cpu" && resource != "memory" &&
         resource != "ephemeral-storage")) {
      return AnnotationError(
          "resources",
          "expected items such as requests.cpu=50m or limits.memory=64Mi, "
          "found " +
              Quoted(item));
    }
    group->Set(resource, Node::String(std::string(quantity)));
  }
  for (const char* group : {"requests", "limits"}) {
    if (request->resources.Find(group)->items.empty())
      request->resources.Erase(group);
  }
  if (!request->annotations.contains("user")) return {};
  request->user = ValueOf(*request, "user");
  if (request->user != "auto" &&
      (request->user.starts_with('0') ||
       ReadNumber<std::int32_t>(request->user).value_or(0) <= 0)) {
    return AnnotationError("user",
                           "expected auto or a user ID from 1 to 2147483647, "
                           "found " +
                               Quoted(request->user));
  }
  return {};
}

// A message begins with the flag that it is about.
std::string AnnotationOfProblem(const PodRequest& request,
                                const StartProblem& problem) {
  for (const cron::JobOption& option : cron::kJobOptions) {
    std::string name =
        NameFor(request, option.flag, problem.process->container);
    if (request.annotations.contains(name) &&
        problem.message.starts_with(std::string("--") + option.flag)) {
      return name;
    }
  }
  return request.FlagsAnnotation(*problem.process);
}

// Sets the request's processes, and refuses those that could never start.
Result<void> ReadRequestedProcesses(const Node& pod, bool job,
                                    PodRequest* request) {
  const std::vector<std::string>& arguments = request->sidecar_arguments;
  // Only a short grace period changes a verdict.
  const auto seconds = std::clamp<std::int64_t>(request->grace_seconds, 0, 30);
  request->processes = {MakeProcess(false,
                                    {arguments.begin() + 1, arguments.end()},
                                    SidecarContainer(*request, {}, seconds))};
  for (const auto& [name, exec] : request->exec) {
    const Node* container = Named(Items(pod, "spec.containers"), name);
    if (container == nullptr) {
      container = Named(Items(pod, "spec.initContainers"), name);
    }
    Process& process = request->processes.emplace_back(
        MakeProcess(true, exec.flags, *container));
    if (job) process.environment.emplace("JOB_NAME", "$(valueFrom)");
  }
  const auto problem = FindStartProblem(request->processes, pod);
  if (!problem) return {};
  return AnnotationError(AnnotationOfProblem(*request, *problem),
                         problem->message);
}

}  // namespace

bool PodRequest::OnlySchedules() const {
  return !exec.empty() && std::ranges::all_of(exec, [](const auto& one) {
    return one.second.scheduled;
  });
}

std::string PodRequest::FlagsAnnotation(const Process& process) const {
  return process.exec ? NameFor(*this, "exec-flags", process.container)
                      : "flags";
}

Result<std::optional<PodRequest>> ReadRequest(const Node& pod,
                                              std::string_view kind) {
  const bool job = MakesJobPods(kind, pod);
  Result<Values> values = ReadValues(pod);
  if (!values) return std::unexpected(values.error());
  if (!values->contains("lease") && !values->contains("group")) {
    if (values->empty() && !(Has(pod, "spec") && HasGate(*pod.Find("spec")))) {
      return std::nullopt;
    }
    return AnnotationError(
        "lease",
        "it is missing, although the pod has " +
            (values->empty() ? std::string("the scheduling gate ") + kGate
                             : kAnnotationPrefix + values->begin()->first) +
            "; add it with the name of the lease, or add tenure.dev/group");
  }
  PodRequest request;
  request.annotations = *std::move(values);
  request.wrap_probes = ValueOf(request, "probes") != "keep";
  request.standby_ready = ValueOf(request, "standby") == "ready";
  if (const Node* grace = pod.At("spec.terminationGracePeriodSeconds")) {
    request.grace_seconds = grace->Integer().value_or(request.grace_seconds);
  }
  Result<void> ok = CheckPodFields(pod);
  if (ok) ok = ReadSidecar(&request);
  if (ok) ok = ReadResourcesAndUser(pod, &request);
  if (ok) ok = ReadControllers(pod, &request);
  if (ok) ok = CheckMountPoints(pod, request.controllers);
  if (ok) ok = CheckScopes(request);
  if (ok) ok = ReadRequestedProcesses(pod, job, &request);
  if (ok) ok = ReadRollout(pod, kind, &request);
  if (!ok) return std::unexpected(ok.error());
  return request;
}

}  // namespace tenure::workload
