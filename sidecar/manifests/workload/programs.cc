#include "sidecar/manifests/workload/programs.h"

#include <map>
#include <set>

#include "sidecar/config/verb_flags.h"
#include "sidecar/manifests/workload/needs.h"
#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/manifests/workload/process.h"
#include "sidecar/support/base/text.h"

namespace tenure::workload {
namespace {

std::string ImageName(std::string_view image) {
  const std::string_view host = image.substr(0, image.find('/'));
  if (host != image && (host.contains('.') || host.contains(':'))) {
    TakeUntil(&image, "/");
  }
  if (image.starts_with("library/")) TakeUntil(&image, "/");
  return std::string(image.substr(0, image.find_first_of(":@")));
}

}  // namespace

Program ProgramOf(const yaml::Node& container) {
  Program program = {ImageName(container.TextAt("image"))};
  bool begun = WordsBehindLauncher(container).empty();
  for (const char* field : {"command", "args"}) {
    for (const yaml::Node& word : Items(container, field)) {
      if (begun) program.push_back(word.text);
      begun |= word.text == "--";
    }
  }
  return program;
}

Program ConfiguredProgramOf(const yaml::Node& container) {
  std::set<std::string> variables;
  for (const yaml::Node& entry : Items(container, "env")) {
    const std::string_view name = entry.TextAt("name");
    const std::string_view value = entry.TextAt("value");
    if (!name.starts_with("TENURE_") && !value.empty()) {
      variables.insert(std::string(name).append("=").append(value));
    }
  }
  Program program = ProgramOf(container);
  program.insert(program.end(), variables.begin(), variables.end());
  return program;
}

const char* GroupWork::HazardName() const {
  return key.empty() ? "shared-shards" : "shared-key";
}

Hazard GroupWorker::SharesWith(std::string_view other) const {
  return MakeHazard(
      work.HazardName(), path,
      {other, container, work.key.empty() ? work.group : work.key});
}

std::vector<GroupWorker> GroupWorkersOf(const Subject& subject) {
  std::vector<GroupWorker> workers;
  for (const Guarded& one : subject.GuardedContainers()) {
    const Process& exec = *one.exec;
    const std::string key = config::FlagValue(exec.flags, "lock", "");
    const Process* member = exec.IsDirect() ? &exec : subject.Sidecar();
    if (!exec.flags.given.contains(key.empty() ? "shards" : "schedule") ||
        member == nullptr || key.contains("$(")) {
      continue;
    }
    const Needs needs = NeedsOf(*member);
    if (needs.group.empty()) continue;
    workers.push_back({.work = {needs.name_space, needs.group, key},
                       .container = exec.container,
                       .path = one.path,
                       .program = ConfiguredProgramOf(*one.container)});
  }
  return workers;
}

std::vector<Hazard> FindSharedGroupWork(const Subject& subject) {
  const std::vector<GroupWorker> workers = GroupWorkersOf(subject);
  std::map<GroupWork, const GroupWorker*> firsts;
  std::vector<Hazard> found;
  for (const GroupWorker& one : workers) {
    const GroupWorker& first = *firsts.emplace(one.work, &one).first->second;
    if (first.program != one.program) {
      found.push_back(one.SharesWith("the container " + first.container));
    }
  }
  return found;
}

}  // namespace tenure::workload
