#include "lab/verbs/dev_file.h"

#include <sys/stat.h>

#include <cerrno>
#include <fstream>
#include <string>
#include <system_error>

#include "sidecar/support/os/whole_file.h"

namespace tenure::verbs {
namespace {

constexpr char kFirstLine[] =
    "# Written by tenure dev, which replaces this file when it starts again.";

bool IsOurs(const std::string& path) {
  std::ifstream file(path);
  std::string line;
  return std::getline(file, line) && line == kFirstLine;
}

}  // namespace

Result<void> CheckReplaceable(const std::string& path, bool force) {
  struct stat found{};
  if (lstat(path.c_str(), &found) != 0) {
    if (errno == ENOENT) return {};
    return Fail(ErrorCode::kUnavailable,
                "cannot look at " + path + ": " +
                    std::generic_category().message(errno) +
                    "; choose another file");
  }
  // A link would be replaced, not followed.
  if (!S_ISREG(found.st_mode)) {
    return Fail(ErrorCode::kUnavailable,
                path + " is not a file; choose another name");
  }
  if (force || IsOurs(path)) return {};
  return Fail(ErrorCode::kUnavailable,
              path +
                  " is not from tenure dev; choose another name, or replace "
                  "it with --force");
}

Result<void> WriteDevFile(const std::string& path, const std::string& text,
                          bool force) {
  if (auto ok = CheckReplaceable(path, force); !ok) return ok;
  return os::ReplaceFile(path, 0600, [&](int file) {
    return os::WriteAll(file, std::string(kFirstLine) + "\n" + text);
  });
}

}  // namespace tenure::verbs
