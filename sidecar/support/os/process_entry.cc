#include "sidecar/support/os/process_entry.h"

#include <dirent.h>

#include <charconv>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "sidecar/support/os/proc_folder.h"

namespace tenure::os {
namespace {

// Field `n` counted from the state, which is 0.
template <typename Number>
bool Field(std::string_view fields, int n, Number* number) {
  for (int i = 0; i < n; ++i) {
    const std::size_t space = fields.find(' ');
    if (space == std::string_view::npos) return false;
    fields.remove_prefix(space + 1);
  }
  return std::from_chars(fields.data(), fields.data() + fields.size(), *number)
             .ec == std::errc{};
}

}  // namespace

std::optional<ProcessEntry> ReadProcess(pid_t pid) {
  const auto text = ReadProcFile(std::to_string(pid) + "/stat");
  if (!text) return std::nullopt;
  std::string_view line(*text);
  // The program's name stands before the last ")" and may contain brackets
  // itself.
  const std::size_t name_end = line.rfind(')');
  if (name_end == std::string_view::npos || name_end + 2 >= line.size()) {
    return std::nullopt;
  }
  line.remove_prefix(name_end + 2);
  ProcessEntry entry;
  entry.name.pid = pid;
  entry.state = line[0];
  if (!Field(line, 1, &entry.parent) || !Field(line, 17, &entry.threads) ||
      !Field(line, 19, &entry.name.started)) {
    return std::nullopt;
  }
  return entry;
}

std::optional<std::vector<pid_t>> ListedChildren(pid_t parent) {
  if (!ShowsOurNamespace()) return std::nullopt;
  const std::string tasks = std::to_string(parent) + "/task";
  const OpenedFolder folder = OpenProcFolder(tasks);
  if (folder == nullptr) return std::nullopt;
  std::optional<std::vector<pid_t>> children;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): this stream is ours alone
  while (const dirent* task = ::readdir(folder.get())) {
    if (task->d_name[0] == '.') continue;
    const auto text = ReadProcFile(tasks + "/" + task->d_name + "/children");
    if (!text) continue;
    if (!children) children.emplace();
    std::istringstream numbers(*text);
    for (pid_t pid = 0; numbers >> pid;) children->push_back(pid);
  }
  return children;
}

bool Lineage::Confirm(const ProcessName& process) {
  const std::optional<ProcessEntry> now = read_(process.pid);
  if (!now || now->name != process) return false;
  if (now->parent != root_) {
    const auto known = confirmed_.find(now->parent);
    if (known == confirmed_.end()) return false;
    // Read after the child, so the number still belonged to the parent then.
    const std::optional<ProcessEntry> parent = read_(now->parent);
    if (!parent || parent->name.started != known->second) return false;
  }
  confirmed_[process.pid] = process.started;
  return true;
}

}  // namespace tenure::os
