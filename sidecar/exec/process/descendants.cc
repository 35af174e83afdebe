#include "sidecar/exec/process/descendants.h"

#include <dirent.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/support/base/text.h"
#include "sidecar/support/os/descriptor.h"
#include "sidecar/support/os/proc_folder.h"

namespace tenure::exec {
namespace {

// A limit in case the list never ends: more processes than a machine runs.
constexpr std::size_t kMostListed = 65536;
// A limit for a program that forks without pause: each look finds new
// processes.
constexpr int kMostRounds = 16;

using ByParent = std::multimap<pid_t, os::ProcessEntry>;

// All processes; nothing if they could not be looked at: a /proc of another
// namespace or none at all, or no descriptor left to read it by.
std::optional<ByParent> AllProcesses() {
  if (!os::ShowsOurNamespace()) return std::nullopt;
  ByParent entries;
  const os::OpenedFolder folder = os::OpenProcFolder(".");
  if (folder == nullptr) return std::nullopt;
  while (true) {
    errno = 0;
    // NOLINTNEXTLINE(concurrency-mt-unsafe): this stream is ours alone
    const dirent* const found = ::readdir(folder.get());
    if (found == nullptr && errno != 0) return std::nullopt;
    if (found == nullptr) break;
    const auto pid = ReadNumber<pid_t>(found->d_name);
    if (!pid) continue;
    errno = 0;
    if (const auto entry = os::ReadProcess(*pid)) {
      entries.emplace(entry->parent, *entry);
    } else if (errno == EMFILE || errno == ENFILE || errno == ENOMEM) {
      return std::nullopt;
    }
  }
  return entries;
}

bool IsIn(const os::ProcessName& process, const Spared& spared) {
  return std::ranges::find(spared, process) != spared.end();
}

// Parents before their children.
std::vector<os::ProcessEntry> FindBelow(pid_t root, const ByParent& by_parent,
                                        const Spared& spared) {
  std::vector<os::ProcessEntry> found;
  std::vector<pid_t> parents = {root};
  // Each process has one parent, so none is met twice.
  while (!parents.empty()) {
    const auto [first, last] = by_parent.equal_range(parents.back());
    parents.pop_back();
    for (auto child = first; child != last; ++child) {
      const os::ProcessEntry& entry = child->second;
      if (entry.name.pid == root || IsIn(entry.name, spared)) continue;
      found.push_back(entry);
      parents.push_back(entry.name.pid);
    }
  }
  return found;
}

// Signals `process`, guarding against pid reuse: opens a pidfd, confirms the
// process's identity, and signals through the pidfd. Without a pidfd (an old
// kernel, seccomp, too many open files), calls kill(2) right after the check.
// Returns whether the identity was confirmed.
bool SignalConfirmed(os::Lineage* lineage, const os::ProcessName& process,
                     int signal) {
  const os::Descriptor opened = os::OpenProcess(process.pid);
  // ESRCH means that it is gone; any other error, that we may not open it.
  if (opened.get() < 0 && errno == ESRCH) return false;
  if (!lineage->Confirm(process)) return false;
  if (opened.get() < 0 || (::syscall(SYS_pidfd_send_signal, opened.get(),
                                     signal, nullptr, 0U) != 0 &&
                           errno != ESRCH)) {
    ::kill(process.pid, signal);
  }
  return true;
}

// Adds the listed children of `parent` that are still its children.
void AddListed(pid_t parent, const Spared& spared,
               std::vector<os::ProcessEntry>* pending) {
  const auto children = os::ListedChildren(parent);
  if (!children) return;
  for (const pid_t child : *children) {
    const std::optional<os::ProcessEntry> entry = os::ReadProcess(child);
    if (entry && entry->parent == parent && !IsIn(entry->name, spared)) {
      pending->push_back(*entry);
    }
  }
}

// Calls `take` for each living process below `root` that the kernel lists.
template <typename Take>
void ForEachListed(pid_t root, const Spared& spared, const Take& take) {
  std::vector<os::ProcessEntry> pending;
  AddListed(root, spared, &pending);
  for (std::size_t i = 0; i < kMostListed && !pending.empty(); ++i) {
    const os::ProcessEntry entry = pending.back();
    pending.pop_back();
    if (!entry.Alive()) continue;
    // Its children first: after its death they are listed under another parent.
    AddListed(entry.name.pid, spared, &pending);
    take(entry.name);
  }
}

std::string NameOf(pid_t pid) {
  std::string name =
      os::ReadProcFile(std::to_string(pid) + "/comm").value_or("unknown");
  if (name.ends_with('\n')) name.pop_back();
  return name;
}

// The process that traces `pid`, as text; "0" if none does.
std::string TracerOf(pid_t pid) {
  const std::string text =
      os::ReadProcFile(std::to_string(pid) + "/status").value_or("");
  constexpr std::string_view kKey = "\nTracerPid:\t";
  const std::size_t at = text.find(kKey);
  if (at == std::string::npos) return "0";
  const std::size_t begin = at + kKey.size();
  return text.substr(begin, text.find('\n', begin) - begin);
}

}  // namespace

bool SeesProcesses() {
  if (!os::ShowsOurNamespace() || !os::ReadProcess(::getpid())) return false;
  // A security profile can allow reading a process but not listing them all.
  const os::OpenedFolder folder = os::OpenProcFolder(".");
  // NOLINTNEXTLINE(concurrency-mt-unsafe): this stream is ours alone
  return folder != nullptr && ::readdir(folder.get()) != nullptr;
}

bool IsStopped(pid_t pid) {
  const std::optional<os::ProcessEntry> entry = os::ReadProcess(pid);
  return entry && entry->state == 'T';
}

void SignalListed(pid_t root, const Spared& spared, int signal) {
  os::Lineage lineage(root);
  ForEachListed(root, spared, [&](const os::ProcessName& process) {
    SignalConfirmed(&lineage, process, signal);
  });
}

void KillListed(pid_t root, const Spared& spared) {
  os::Lineage lineage(root);
  std::set<os::ProcessName> killed;
  for (int look = 0; look < kMostRounds; ++look) {
    bool news = false;
    ForEachListed(root, spared, [&](const os::ProcessName& process) {
      if (killed.contains(process)) return;
      news = true;
      if (SignalConfirmed(&lineage, process, SIGKILL)) killed.insert(process);
    });
    if (!news) return;
  }
}

std::size_t SignalDescendants(pid_t root, const Spared& spared, int signal) {
  const auto by_parent = AllProcesses();
  // If /proc cannot be read, something may still be left.
  if (!by_parent) return 1;
  os::Lineage lineage(root);
  std::size_t alive = 0;
  for (const os::ProcessEntry& entry : FindBelow(root, *by_parent, spared)) {
    if (!entry.Alive()) continue;
    ++alive;
    if (signal != 0) SignalConfirmed(&lineage, entry.name, signal);
  }
  return alive;
}

std::vector<os::ProcessName> Below(pid_t root) {
  std::vector<os::ProcessName> names;
  if (os::ListedChildren(root)) {
    ForEachListed(root, {},
                  [&](const os::ProcessName& one) { names.push_back(one); });
    return names;
  }
  const auto by_parent = AllProcesses();
  if (!by_parent) return names;
  for (const os::ProcessEntry& entry : FindBelow(root, *by_parent, {})) {
    names.push_back(entry.name);
  }
  return names;
}

bool OnlyDaemonsBelow(pid_t root) {
  const pid_t session = ::getsid(root);
  const std::vector<os::ProcessName> below = Below(root);
  // One that has just ended may have left a child that the list lacks.
  return session >= 0 && !below.empty() &&
         std::ranges::all_of(below, [session](const os::ProcessName& process) {
           const pid_t own = ::getsid(process.pid);
           return own >= 0 && own != session;
         });
}

std::string WhyOneLives(pid_t root, const Spared& spared) {
  const auto by_parent = AllProcesses();
  if (!by_parent) return "";
  for (const os::ProcessEntry& entry : FindBelow(root, *by_parent, spared)) {
    const pid_t pid = entry.name.pid;
    const std::string tracer = TracerOf(pid);
    // A traced zombie stays until its tracer reaps it.
    if (!entry.Alive() && tracer == "0") continue;
    std::string text = "process " + std::to_string(pid) + " (" + NameOf(pid) +
                       ") was killed and has not ended: ";
    if (tracer != "0") {
      text += "process ";
      text += tracer;
      text += " traces it";
    } else if (entry.state == 'D') {
      text += "it waits for a device or a file system";
    } else if (::kill(pid, 0) != 0 && errno == EPERM) {
      text += "it runs as another user";
    } else {
      text += "the kernel has not scheduled it yet";
    }
    return text;
  }
  return "";
}

}  // namespace tenure::exec
