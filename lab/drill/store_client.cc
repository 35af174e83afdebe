#include "lab/drill/store_client.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <csignal>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/support/os/program.h"

namespace tenure::drill {
namespace {

std::string SchemeOf(const std::string& url) {
  const std::string scheme = url.substr(0, url.find(':'));
  const bool fine = url.find(':') != std::string::npos && !scheme.empty() &&
                    std::ranges::all_of(scheme, [](unsigned char c) {
                      return std::islower(c) != 0 || std::isdigit(c) != 0 ||
                             c == '+' || c == '-';
                    });
  return fine ? scheme : std::string();
}

}  // namespace

Result<StoreCommand> FindStore(const std::string& url,
                               const std::vector<std::string>& folders,
                               const std::string& path) {
  const std::string scheme = SchemeOf(url);
  if (scheme.empty()) {
    return Fail(
        ErrorCode::kInvalidArgument,
        "expected a URL such as redis://127.0.0.1:6379, found \"" + url + "\"");
  }
  const std::string name = "tenure-store-" + scheme;
  std::string program = os::FindProgram(name, folders, path);
  // PostgreSQL has two schemes.
  if (program.empty() && scheme == "postgres") {
    program = os::FindProgram(name + "ql", folders, path);
  }
  if (!program.empty()) return StoreCommand{program, url};
  return Fail(ErrorCode::kInvalidArgument,
              "there is no program " + name +
                  " in a --store-path or in PATH; examples/fences has some");
}

StoreAnswer StoreClient::Ask(const StoreRequest& request, Duration limit) {
  const auto unknown = [this](const std::string& why) {
    Close();
    StoreAnswer answer;
    answer.error = command_.front() + ": " + why;
    return answer;
  };
  if (stream_.fd() < 0) {
    if (const auto ok = Start(); !ok) return unknown(ok.error().message);
  }
  const auto sent = stream_.Write(RequestLine(request), limit);
  if (!sent) return unknown(sent.error().message);
  const auto line = stream_.Read(limit);
  if (!line) return unknown(line.error().message);
  Result<StoreAnswer> answer = ReadAnswerLine(*line);
  if (!answer) return unknown(answer.error().message);
  return *std::move(answer);
}

Result<void> StoreClient::Start() {
  Close();
  Result<os::Child> child =
      os::StartChild(os::Program(command_), {.in = os::kNewPipe,
                                             .errors = STDERR_FILENO,
                                             .own_process_group = false,
                                             .dies_with_this_thread = true});
  if (!child) {
    return Fail(child.error().code, "cannot run it: " + child.error().message);
  }
  pid_ = child->pid;
  stream_ = LineStream(std::move(child->out), std::move(child->in));
  return {};
}

void StoreClient::Close() {
  stream_.Close();
  if (pid_ <= 0) return;
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
  pid_ = 0;
}

}  // namespace tenure::drill
