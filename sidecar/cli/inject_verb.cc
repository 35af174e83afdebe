// `tenure inject`: its flags, and the reading and printing of manifests.
#include <regex.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <map>
#include <new>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "sidecar/cli/verbs.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/lease_name.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/manifests/inject/inject.h"
#include "sidecar/manifests/inject/limits.h"
#include "sidecar/manifests/inject/options.h"
#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/support/base/check.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/yaml/unicode.h"

namespace tenure::cli {
namespace {

// EX_DATAERR, EX_NOINPUT and EX_OSERR of sysexits.
constexpr int kExitBadManifest = 65;
constexpr int kExitNoManifest = 66;
constexpr int kExitNoMemory = 71;
constexpr std::size_t kMaxManifestFiles = 1000;

std::vector<config::FlagSpec> InjectFlags() {
  return {
      {"image", 0, "REF", "The sidecar's image. Also TENURE_IMAGE.",
       "that of an existing sidecar"},
      {"image-pull-policy", 0, "POLICY", "The image's pull policy.",
       "IfNotPresent", "Always|IfNotPresent|Never"},
      {"image-pull-secret", 0, "NAME",
       "A pull secret to add to injected pods. May be repeated.", ""},
      {"rbac", 0, "LEVEL",
       "The Role to add. minimal: the Lease, which a namespace's administrator "
       "can grant. full: also Events and the Tenure resource. none: no Role.",
       "minimal", "minimal|full|none"},
      {"output", 'o', "FORMAT",
       "manifests: the input with the changes. transformer: patches for the "
       "`transformers` of a kustomization. kustomize: the same as a component, "
       "which does not notice later patches. rbac: only the Roles and "
       "RoleBindings.",
       "manifests", "manifests|transformer|kustomize|rbac"},
      {"workload", 'w', "KIND/NAME",
       "The workload that gets --replicas and the annotations below. It must "
       "be in the input. "
       "NAMESPACE/KIND/NAME also works. May be repeated.",
       "the only workload"},
      {"replicas", 0, "N",
       "Raise the count of a workload with --exec, unless its volumes or an "
       "autoscaler forbid that.",
       ""},
      {"accept", 0, "HAZARD",
       "Add this hazard to check.tenure.dev/accept, in --workload or else in "
       "every injected workload. For several: a,b. May be repeated.",
       ""},
      {"own-account", 0, "KIND/NAME",
       "Give this workload a new service account, whose token only the sidecar "
       "has. May be repeated.",
       ""},
      {"skip", 0, "KIND/NAME",
       "Pass this object on unchanged and unchecked. May be repeated.", ""},
      {"pod-template", 0, "KIND=PATH",
       "Where a custom resource has its pod template, such as "
       "Rollout=spec.template. May be repeated.",
       ""},
      {"namespace", 'n', "NAMESPACE",
       "The namespace of workloads that name none. Needed only if a lease is "
       "in another namespace.",
       ""},
  };
}

std::vector<config::FlagSpec> AnnotationFlags() {
  std::vector<config::FlagSpec> flags;
  for (const workload::AnnotationSpec& spec : workload::AnnotationTable()) {
    flags.push_back({spec.name, 0, spec.value, spec.help, "", spec.choices});
  }
  flags.push_back(
      {"annotation", 0, "NAME=VALUE",
       "Any of these by name, such as exec-flags.migrate=--once, or "
       "for one workload: cronjob/purge:lease=purge. May be repeated.",
       ""});
  return flags;
}

std::vector<std::string> AllGiven(const config::ParsedFlags& flags,
                                  const std::string& name) {
  const auto found = flags.given.find(name);
  return found == flags.given.end() ? std::vector<std::string>{}
                                    : found->second;
}

// What is wrong with the form of one value, as "expected ..."; or "".
std::string ExpectedOfValue(const config::FlagSpec& flag,
                            const std::string& value) {
  if (yaml::ValidUtf8(value) != value) return "text in UTF-8";
  const std::vector<std::string> choices = Split(flag.choices, '|');
  if (!choices.empty() && std::ranges::count(choices, value) == 0) {
    return config::OrList(flag.choices);
  }
  if (flag.name == "replicas") {
    const std::int64_t count = ReadNumber<std::int64_t>(value).value_or(0);
    return count < 1 || count > 100 ? "a number from 1 to 100" : "";
  }
  if (flag.name == "accept") {
    const auto is_known = [](const std::string& name) {
      return std::ranges::count(workload::HazardTable(), name,
                                &workload::HazardSpec::name) > 0;
    };
    return std::ranges::all_of(Split(value + ",", ','), is_known)
               ? ""
               : "the name that a hazard's message shows in brackets";
  }
  const auto slashes = std::ranges::count(value, '/');
  const bool wrong =
      value.empty() ||
      (flag.value == "KIND/NAME" && (slashes < 1 || slashes > 2)) ||
      (flag.value.contains('=') &&
       (!value.contains('=') || value.starts_with('='))) ||
      (flag.name == "namespace" && !config::CheckNamespace(value)) ||
      (flag.name == "image-pull-secret" && !config::CheckLeaseName(value));
  return wrong ? flag.value : "";
}

// The API server accepts any text as an image, so only a pod would fail.
Result<void> CheckImage(const std::string& image) {
  const std::string name = "[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*";
  const std::string reference =
      "^(([a-zA-Z0-9.-]+|\\[[a-fA-F0-9:]+])(:[0-9]+)?/)?" + name + "(/" + name +
      ")*(:[a-zA-Z0-9_][a-zA-Z0-9_.-]*)?(@[a-z0-9]+:[a-f0-9]{64,})?$";
  regex_t pattern;
  CHECK(::regcomp(&pattern, reference.c_str(), REG_EXTENDED | REG_NOSUB) == 0);
  const bool valid = ::regexec(&pattern, image.c_str(), 0, nullptr, 0) == 0;
  ::regfree(&pattern);
  if (valid || image.empty()) return {};
  return config::Usage(
      "--image: expected a reference such as registry.example.com/tenure:0.7.0"
      ", found " +
      workload::Quoted(image));
}

// A second value extends a list, and is refused otherwise.
Result<void> AddAnnotation(const std::string& name, std::string_view value,
                           std::map<std::string, std::string>* annotations) {
  const auto [known, added] = annotations->emplace(name, value);
  if (added) return {};
  const workload::AnnotationSpec* spec = workload::FindAnnotation(name);
  const std::string_view kind = spec != nullptr ? spec->value : "";
  if (kind != "FLAGS" && kind != "CONTAINER" && kind != "LIST") {
    return config::Usage(
        "--" + OneLine(name, 80) +
        ": expected one value, found two; to give each workload its own, pass "
        "--annotation=KIND/NAME:" +
        OneLine(name, 80) + "=VALUE");
  }
  known->second.append(kind == "FLAGS" ? " " : ",").append(value);
  return {};
}

Result<void> ReadAnnotationFlags(const config::ParsedFlags& flags,
                                 inject::Options* options) {
  Result<void> ok;
  for (const workload::AnnotationSpec& spec : workload::AnnotationTable()) {
    for (const std::string& value : AllGiven(flags, spec.name)) {
      if (ok) ok = AddAnnotation(spec.name, value, &options->annotations);
    }
  }
  for (const std::string& pair : AllGiven(flags, "annotation")) {
    std::string_view value = pair;
    std::string_view name = TakeUntil(&value, "=");
    auto* annotations = &options->annotations;
    if (name.contains(':')) {
      annotations =
          &options->own_annotations[std::string(TakeUntil(&name, ":"))];
    }
    if (name.starts_with(workload::kAnnotationPrefix)) TakeUntil(&name, "/");
    if (ok) ok = AddAnnotation(std::string(name), value, annotations);
  }
  return ok;
}

Result<inject::Options> ReadInjectOptions(
    const std::vector<config::FlagSpec>& known,
    const config::ParsedFlags& flags, const config::Environment& environment) {
  for (const config::FlagSpec& flag : known) {
    for (const std::string& value : AllGiven(flags, flag.name)) {
      const std::string expected = ExpectedOfValue(flag, value);
      if (expected.empty()) continue;
      return config::Usage("--" + flag.name + ": expected " + expected +
                           ", found " + workload::Quoted(value));
    }
  }
  inject::Options options;
  options.image = config::FlagValue(
      flags, "image", config::Variable(environment, "TENURE_IMAGE"));
  if (const auto ok = CheckImage(options.image); !ok) {
    return std::unexpected(ok.error());
  }
  options.pull_policy = config::FlagValue(flags, "image-pull-policy", "");
  options.pull_secrets = AllGiven(flags, "image-pull-secret");
  const std::string rbac = config::FlagValue(flags, "rbac", "");
  if (rbac == "full") options.rbac = inject::Rbac::kFull;
  if (rbac == "none") options.rbac = inject::Rbac::kNone;
  const std::string output = config::FlagValue(flags, "output", "");
  if (output == "kustomize") options.output = inject::OutputKind::kKustomize;
  if (output == "transformer")
    options.output = inject::OutputKind::kTransformer;
  if (output == "rbac") options.output = inject::OutputKind::kRbac;
  options.name_space = config::FlagValue(flags, "namespace", "");
  options.selected = AllGiven(flags, "workload");
  options.replicas =
      ReadNumber<std::int64_t>(config::FlagValue(flags, "replicas", ""))
          .value_or(0);
  for (const std::string& list : AllGiven(flags, "accept")) {
    for (const std::string& name : Split(list, ',')) {
      options.accepted.insert(name);
    }
  }
  options.skipped = AllGiven(flags, "skip");
  for (const std::string& pair : AllGiven(flags, "pod-template")) {
    std::string_view path = pair;
    const std::string kind(TakeUntil(&path, "="));
    if (path.starts_with('.')) path.remove_prefix(1);
    options.template_paths[kind] = path;
  }
  options.own_accounts = AllGiven(flags, "own-account");
  if (const auto ok = ReadAnnotationFlags(flags, &options); !ok) {
    return std::unexpected(ok.error());
  }
  return options;
}

// Stops soon after `limit` bytes; Inject refuses the input then.
Result<inject::InputFile> ReadManifest(const std::string& path,
                                       std::size_t limit) {
  inject::InputFile input{path == "-" ? "stdin" : path, ""};
  std::FILE* file = path == "-" ? stdin : std::fopen(path.c_str(), "rbe");
  int error = file == nullptr ? errno : 0;
  std::string block(std::size_t{64} << 10, '\0');
  while (file != nullptr && error == 0 && std::feof(file) == 0 &&
         input.bytes.size() <= limit) {
    const std::size_t got = std::fread(block.data(), 1, block.size(), file);
    if (std::ferror(file) != 0) error = errno;
    input.bytes.append(block, 0, got);
  }
  if (file != nullptr && file != stdin) std::fclose(file);
  if (error == 0) return input;
  return Fail(ErrorCode::kNotFound,
              "cannot read " + input.name + ": " +
                  std::generic_category().message(error) +
                  (error == EISDIR ? "; name its files, as in FOLDER/*.yaml"
                                   : "; name a manifest, or - for stdin"));
}

int InjectFiles(const config::VerbCall& call) {
  std::vector<config::FlagSpec> known = InjectFlags();
  for (config::FlagSpec& flag : AnnotationFlags()) {
    known.push_back(std::move(flag));
  }
  const auto flags = config::TakeFlags(call, known, &InjectHelp, SIZE_MAX);
  if (!flags) return flags.error();
  if (flags->positionals.size() > kMaxManifestFiles) {
    return config::Refuse("expected at most 1000 files, found " +
                              std::to_string(flags->positionals.size()) +
                              "; inject them in several calls",
                          kExitUsage);
  }
  const auto options = ReadInjectOptions(known, *flags, call.environment);
  if (!options) return config::Refuse(options.error().message, kExitUsage);
  std::vector<std::string> paths = flags->positionals;
  if (paths.empty() && isatty(STDIN_FILENO) == 1) {
    return config::Refuse(
        "expected a manifest, found none; write tenure inject app.yaml",
        kExitUsage);
  }
  if (paths.empty()) paths.emplace_back("-");
  std::vector<inject::InputFile> files;
  std::size_t bytes = 0;
  for (const std::string& path : paths) {
    if (bytes > inject::kMaxInputBytes) break;
    auto file = ReadManifest(path, inject::kMaxInputBytes - bytes);
    if (!file) return config::Refuse(file.error().message, kExitNoManifest);
    bytes += file->bytes.size();
    files.push_back(*std::move(file));
  }
  const Result<inject::Injected> result = inject::Inject(files, *options);
  if (!result) {
    for (const std::string& line : Split(result.error().message, '\n')) {
      config::PrintProblem(line);
    }
    return kExitBadManifest;
  }
  for (const std::string& note : result->notes) config::PrintProblem(note);
  for (const std::string& warning : result->warnings) {
    config::PrintProblem("warning: " + warning);
  }
  std::fwrite(result->text.data(), 1, result->text.size(), stdout);
  return kExitOk;
}

}  // namespace

int RunInject(const config::VerbCall& call) {
  try {
    return InjectFiles(call);
  } catch (const std::bad_alloc&) {
    return config::Refuse(
        "not enough memory for this input; split it, or raise the memory limit",
        kExitNoMemory);
  }
}

config::VerbHelp InjectHelp() {
  config::VerbHelp help = config::HelpText(
      "inject [FLAGS] [FILE...]",
      "Reads Kubernetes manifests in YAML or JSON, and prints them with the\n"
      "sidecar, `tenure exec` and a Role for each workload whose pod template\n"
      "has the annotation tenure.dev/lease or tenure.dev/group. With\n"
      "--label-pod, it points a leader's Services at the holder. It drops\n"
      "documents of the kind NeedsTenureInject, and passes the others\n"
      "unchanged. It does not contact a cluster. Without FILE, or with -, it\n"
      "reads stdin. The input may have up to 16 MiB.\n\n"
      "It refuses a workload that would skip, repeat, unguard or misroute\n"
      "work, or leak a wide Role, unless that hazard is accepted.\n\n"
      "Exit codes: 0 printed; 64 wrong usage; 65 the input is refused;\n"
      "66 a file cannot be read; 71 out of memory; 74 the output cannot be\n"
      "written. After another error, nothing is printed on stdout.\n",
      InjectFlags(),
      "  tenure inject --image registry.example.com/tenure:0.7.0 app.yaml |\n"
      "    kubectl apply -f -\n"
      "  helm template shop ./shop | tenure inject -w cronjob/billing \\\n"
      "    --lease billing --exec app --exec-flags=--once\n");
  help.groups.push_back(
      {"Annotations (--NAME sets tenure.dev/NAME)", AnnotationFlags()});
  return help;
}

}  // namespace tenure::cli
