#include "sidecar/inject/request.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

#include "sidecar/base/text.h"
#include "sidecar/config/closest_name.h"
#include "sidecar/config/exec_settings.h"
#include "sidecar/config/lease_name.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/setting_table.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/inject/annotations.h"
#include "sidecar/inject/limits.h"
#include "sidecar/inject/pod_fields.h"
#include "sidecar/yaml/parse.h"

namespace tenure::inject {
namespace {

using Values = std::map<std::string, std::string>;

std::vector<std::string> Words(std::string text, bool at_commas = false) {
  std::ranges::replace_if(
      text, [&](char c) { return IsSpace(c) || (at_commas && c == ','); }, ' ');
  std::vector<std::string> words = Split(text, ' ');
  std::erase(words, "");
  return words;
}

std::string ValueOf(const Request& request, const std::string& name) {
  const auto found = request.annotations.find(name);
  return found == request.annotations.end() ? "" : found->second;
}

// `name`, or its form for one container if the pod has that.
std::string NameFor(const Request& request, const std::string& name,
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
    const std::vector<std::string> choices = Split(spec->choices, '|');
    if (!choices.empty() && std::ranges::count(choices, value.text) == 0) {
      return AnnotationError(name, "expected " + config::OrList(spec->choices) +
                                       ", found " + Quoted(value.text));
    }
    values[name] = value.text;
  }
  return values;
}

Result<std::vector<std::string>> ReadWords(const Request& request,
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

Result<config::ParsedFlags> ParseAnnotatedFlags(
    const std::string& name, const std::vector<std::string>& words,
    const std::vector<config::FlagSpec>& known) {
  if (words.empty()) return config::ParsedFlags{};
  Result<config::ParsedFlags> flags = config::ParseFlags(known, words);
  if (!flags) return AnnotationError(name, flags.error().message);
  if (!flags->positionals.empty() || std::ranges::count(words, "--") > 0) {
    return AnnotationError(
        name,
        "expected only flags, found " +
            Quoted(flags->positionals.empty() ? "--" : flags->positionals[0]));
  }
  return flags;
}

Result<std::vector<std::string>> ReadLeaseNames(const std::string& annotation,
                                                const std::string& list) {
  // The comma makes Split keep a final empty name.
  std::vector<std::string> names = Split(list + ",", ',');
  if (names.size() > config::kMaxSettingList) {
    return AnnotationError(annotation,
                           "expected at most 64 leases, found more");
  }
  for (const std::string& name : names) {
    if (const auto ok = config::CheckLeaseName(name); !ok) {
      return AnnotationError(annotation, ok.error().message);
    }
    if (std::ranges::count(names, name) > 1) {
      return AnnotationError(annotation,
                             Quoted(name) + " appears twice; write it once");
    }
  }
  return names;
}

// The settings among `flags`. Kubernetes expands $(NAME) later, so such a value
// cannot be checked, and must not be one that the Role depends on.
Result<config::Settings> ReadSettings(const std::string& annotation,
                                      const config::ParsedFlags& flags) {
  config::Settings settings;
  for (const config::SettingSpec& spec : config::SettingTable()) {
    const std::string flag = spec.flag;
    const auto given = flags.given.find(flag);
    if (given == flags.given.end() || flag == "lease") continue;
    if (given->second.back().contains("$(") && flag != "slots" &&
        flag != "namespace" && flag != "label-pod") {
      continue;
    }
    auto ok = config::ApplySetting(spec, {given->second.back()}, &settings);
    if (ok && flag == "namespace") {
      ok = config::CheckNamespace(settings.name_space);
    }
    if (!ok) {
      return AnnotationError(annotation,
                             "--" + flag + ": " + ok.error().message);
    }
  }
  return settings;
}

// Records what a process needs that holds `names` with the flags of
// `annotation`.
Result<void> AddPermissions(const std::string& annotation,
                            const config::ParsedFlags& flags,
                            const std::vector<std::string>& names,
                            bool in_group, Request* request) {
  const Result<config::Settings> settings = ReadSettings(annotation, flags);
  if (!settings) return std::unexpected(settings.error());
  if (settings->slots > 0 && names.size() != 1) {
    return AnnotationError(annotation,
                           std::string("--slots needs one lease, found ") +
                               (names.empty() ? "none" : "several"));
  }
  if (in_group) request->group_namespaces.insert(settings->name_space);
  if (names.empty()) return {};
  request->label_pod |= settings->label_pod;
  std::set<std::string>& leases = request->leases[settings->name_space];
  if (settings->slots == 0) leases.insert(names.begin(), names.end());
  for (std::int64_t slot = 0; slot < settings->slots; ++slot) {
    leases.insert(names.front() + "-" + std::to_string(slot));
  }
  return {};
}

Result<void> ReadSidecar(Request* request) {
  std::vector<std::string>& arguments = request->sidecar_arguments;
  arguments = {"run"};
  Result<std::vector<std::string>> names;
  if (request->annotations.contains("lease")) {
    names = ReadLeaseNames("lease", ValueOf(*request, "lease"));
    arguments.insert(arguments.end(), {"--lease", ValueOf(*request, "lease")});
  }
  if (!names) return std::unexpected(names.error());
  const bool in_group = request->annotations.contains("group");
  if (in_group) {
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
  return AddPermissions("flags", *flags, *names, in_group, request);
}

bool UsesGroup(const config::ParsedFlags& exec_flags) {
  return exec_flags.given.contains("lock") ||
         exec_flags.given.contains("shards");
}

// The sidecar must have what `tenure exec` is going to ask it for.
Result<void> CheckExecSubject(const std::string& annotation,
                              const config::ParsedFlags& flags,
                              const Request& request) {
  if (config::FlagIsOn(flags, "direct") ||
      request.annotations.contains(UsesGroup(flags) ? "group" : "lease")) {
    return {};
  }
  return AnnotationError(
      annotation,
      UsesGroup(flags)
          ? "--lock and --shards need a group; add tenure.dev/group"
          : "the pod has a group and no lease, so say what the command holds: "
            "--lock=KEY or --shards=N");
}

// With --direct, `tenure exec` also takes the sidecar's flags, and holds the
// leases or joins the group that it names itself.
Result<config::ParsedFlags> ReadExecFlags(const std::string& annotation,
                                          const std::vector<std::string>& words,
                                          const Options& options,
                                          Request* request) {
  const bool direct = std::ranges::count(words, "--direct") > 0 ||
                      std::ranges::count(words, "--direct=true") > 0;
  auto flags = ParseAnnotatedFlags(
      annotation, words,
      direct ? config::DirectExecFlags() : config::ExecFlags());
  if (!flags) return flags;
  Result<void> ok = CheckExecSubject(annotation, *flags, *request);
  // A Job's pod gets its run id from the kubelet.
  const auto valid = config::ReadExecSettings(*flags, {{"JOB_NAME", "job"}}, {},
                                              config::ValueSource::kManifest);
  if (ok && !valid) ok = AnnotationError(annotation, valid.error().message);
  const bool has_leases = flags->given.contains("lease");
  if (ok && config::FlagIsOn(*flags, "direct") &&
      (has_leases || UsesGroup(*flags)) && options.rbac != Rbac::kNone) {
    Result<std::vector<std::string>> names;
    if (has_leases) {
      names = ReadLeaseNames(annotation, Joined(flags->given["lease"], ","));
    }
    if (!names) return std::unexpected(names.error());
    ok = AddPermissions(annotation, *flags, *names, UsesGroup(*flags), request);
  }
  if (!ok) return std::unexpected(ok.error());
  return flags;
}

// Reads `exec` or `control`.
Result<std::vector<std::string>> ReadContainerNames(const Node& pod,
                                                    const std::string& name,
                                                    Request* request) {
  const std::span<const Node> regular = Items(pod, "spec.containers");
  if (ValueOf(*request, name) == "true") {
    const Node* chosen = pod.At("metadata.annotations")
                             ->Find("kubectl.kubernetes.io/default-container");
    if (chosen != nullptr) chosen = Named(regular, chosen->text);
    if (chosen == nullptr) chosen = &regular.front();
    request->annotations[name] = chosen->TextAt("name");
    if (name == "exec" && chosen != &regular.front()) {
      request->passed_over = regular.front().TextAt("name");
    }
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

Result<void> ReadControllers(const Node& pod, const Options& options,
                             Request* request) {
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
    const auto flags = ReadExecFlags(name, *words, options, request);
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
    const bool several = lease.contains(',') &&
                         !flags->given.contains("lease") && !UsesGroup(*flags);
    if (several) words->insert(words->begin(), {"--lease", lease});
    auto command = ReadWords(*request, NameFor(*request, "command", container));
    if (!command) return std::unexpected(command.error());
    request->exec[container] = {*std::move(words), *std::move(command),
                                config::FlagIsOn(*flags, "direct"),
                                flags->given.contains("shards"), several};
  }
  return {};
}

// No annotation may be without effect.
Result<void> CheckScopes(const Request& request) {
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

Result<void> ReadResourcesAndUser(Request* request) {
  request->resources = yaml::Literal(
      "{requests: {cpu: 10m, memory: 16Mi}, limits: {memory: 32Mi}}");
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

}  // namespace

Result<std::optional<Request>> ReadRequest(const Node& pod,
                                           const Options& options) {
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
  Request request;
  request.annotations = *std::move(values);
  request.wrap_probes = ValueOf(request, "probes") != "keep";
  request.standby_ready = ValueOf(request, "standby") == "ready";
  Result<void> ok = CheckPodFields(pod);
  if (ok) ok = ReadSidecar(&request);
  if (ok) ok = ReadResourcesAndUser(&request);
  if (ok) ok = ReadControllers(pod, options, &request);
  if (ok) ok = CheckScopes(request);
  if (!ok) return std::unexpected(ok.error());
  return request;
}

}  // namespace tenure::inject
