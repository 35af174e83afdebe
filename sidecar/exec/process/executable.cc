#include "sidecar/exec/process/executable.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <span>
#include <string_view>
#include <system_error>
#include <tuple>
#include <vector>

#include "sidecar/exec/process/command.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/descriptor.h"
#include "sidecar/support/os/program.h"
#include "sidecar/support/os/whole_file.h"

namespace tenure::exec {
namespace {

// The file has the name and then its paths, each followed by a NUL.
constexpr char kExecutableSuffix[] = ".command";

// As for the kernel, a carriage return is part of the interpreter's name.
std::string InterpreterOf(const std::string& path) {
  char head[257] = {};
  const os::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (::read(file.get(), head, sizeof head - 1) < 0) return "";
  const std::string_view text = head;
  const auto start = text.find_first_not_of(" \t", 2);
  if (!text.starts_with("#!") || start == std::string_view::npos) return "";
  const std::string_view rest = text.substr(start);
  return std::string(rest.substr(0, rest.find_first_of(" \t\n")));
}

int ExecuteError(const std::string& path) {
  if (::access(path.c_str(), X_OK) != 0) return errno;
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return EACCES;
  const std::string interpreter = InterpreterOf(path);
  if (!interpreter.starts_with('/')) return 0;
  return ::access(interpreter.c_str(), X_OK) == 0 ? 0 : errno;
}

int SearchError(std::span<const std::string> paths) {
  int result = ENOENT;
  for (const std::string& path : paths) {
    const int error = ExecuteError(path);
    if (error == 0) return 0;
    if (error == EACCES) result = EACCES;
  }
  return result;
}

}  // namespace

int LookupError(const std::string& name) {
  return SearchError(os::Program({name}).places());
}

void RecordExecutable(const std::string& probe_state, const std::string& name) {
  const os::Program program({name});
  std::string text = name + '\0';
  for (const std::string& place : program.places()) {
    std::error_code ignored;
    text += std::filesystem::absolute(place, ignored).string() + '\0';
  }
  // A full disk must not keep a sound command from running.
  std::ignore = os::WriteWholeFile(probe_state + kExecutableSuffix,
                                   name.empty() ? "" : text);
}

std::string RecordedExecutableProblem(const std::string& probe_state) {
  const std::vector<std::string> words = Split(
      os::ReadWholeFile(probe_state + kExecutableSuffix).value_or(""), '\0');
  if (words.size() < 2) return "";
  const int error = SearchError(std::span(words).subspan(1));
  return error == 0 ? "" : CannotRun(OneLine(words.front(), 80), error);
}

}  // namespace tenure::exec
