#include "lab/drill/child.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstddef>
#include <fstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/exec/process/descendants.h"
#include "sidecar/support/os/program.h"

namespace tenure::drill {
namespace {

constexpr std::size_t kMostOfALine = 300;
constexpr int kMostLooks = 1000;
constexpr int kLookMilliseconds = 5;

// What configures a sidecar in a pod must not configure those of a drill.
bool Configures(std::string_view entry) { return entry.starts_with("TENURE_"); }

std::vector<std::string> Environment(const ChildOrder& order) {
  std::vector<std::string> entries =
      os::MergedEnvironment(environ, order.environment);
  const auto ours =
      entries.end() - static_cast<std::ptrdiff_t>(order.environment.size());
  entries.erase(std::remove_if(entries.begin(), ours, &Configures), ours);
  return entries;
}

}  // namespace

Child StartChild(const ChildOrder& order) {
  // A sidecar and its wrapper are the product's own.
  const bool product =
      order.words.front() == "run" || order.words.front() == "exec";
  const std::string program =
      product ? os::SisterProgram("tenure") : os::OwnProgram();
  if (program.empty()) {
    throw DrillEnded("expected the program tenure beside this one, found none");
  }
  std::vector<std::string> words = order.words;
  words.insert(words.begin(), program);
  const os::Descriptor log(::open(
      order.log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  Result<os::Child> child =
      os::StartChild(os::Program(words, Environment(order)),
                     {.errors = log.get(), .dies_with_this_thread = true});
  if (!child) {
    throw DrillEnded("cannot run " + program + ": " + child.error().message);
  }
  return {child->pid, LineStream(std::move(child->out))};
}

std::string LastLine(const std::string& file) {
  std::ifstream stream(file);
  std::string last;
  for (std::string line; std::getline(stream, line);) {
    if (!line.empty()) last = line;
  }
  std::ranges::replace_if(
      last, [](unsigned char c) { return c < 0x20 || c == 0x7f; }, ' ');
  return last.substr(0, kMostOfALine);
}

void KillEverything() {
  for (int i = 0; i < kMostLooks; ++i) {
    const std::size_t alive = exec::SignalDescendants(::getpid(), {}, SIGKILL);
    while (::waitpid(-1, nullptr, WNOHANG) > 0) {
    }
    if (alive == 0) return;
    ::poll(nullptr, 0, kLookMilliseconds);
  }
}

}  // namespace tenure::drill
