#include "sidecar/support/os/whole_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <string>
#include <string_view>
#include <system_error>

#include "sidecar/support/base/error.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::os {
namespace {

std::string FolderOf(const std::string& path) {
  const std::size_t slash = path.find_last_of('/');
  return slash == std::string::npos ? "this folder" : path.substr(0, slash + 1);
}

std::string AdviceFor(int error, const std::string& path) {
  switch (error) {
    case ENOENT:
      return "create the folder, or mount a volume there";
    case EACCES:
    case EPERM:
      return "make " + FolderOf(path) + " writable for user " +
             std::to_string(::geteuid()) + ", or run as another user";
    case EROFS:
      return "mount a writable volume there";
    case ENOSPC:
    case EDQUOT:
      return "free some space or raise the volume's size limit";
    default:
      return "choose another place";
  }
}

}  // namespace

std::optional<std::string> ReadAll(int file) {
  std::string text;
  char piece[4096];
  while (text.size() <= kMaxFileBytes) {
    const ssize_t got = ::read(file, piece, sizeof piece);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return std::nullopt;
    if (got == 0) break;
    text.append(piece, static_cast<std::size_t>(got));
  }
  return text;
}

std::optional<std::string> ReadWholeFile(const std::string& path) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  return file.get() < 0 ? std::nullopt : ReadAll(file.get());
}

bool WriteAll(int file, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(file, text.data(), text.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return false;
    text.remove_prefix(static_cast<std::size_t>(written));
  }
  return true;
}

Result<void> ReplaceFile(const std::string& path, mode_t mode,
                         const std::function<bool(int file)>& fill) {
  // Beside it, because a rename does not cross file systems.
  std::string beside = path + ".XXXXXX";
  const int file = ::mkostemp(beside.data(), O_CLOEXEC);
  int error = file < 0 ? errno : 0;
  if (error == 0) {
    if (!fill(file) || ::fchmod(file, mode) != 0) error = errno;
    // Some file systems tell only now that there was no room.
    if (::close(file) != 0 && error == 0) error = errno;
    if (error == 0 && std::rename(beside.c_str(), path.c_str()) != 0) {
      error = errno;
    }
    if (error != 0) ::unlink(beside.c_str());
  }
  if (error == 0) return {};
  return Fail(ErrorCode::kUnavailable,
              "cannot write " + path + ": " +
                  std::generic_category().message(error) + "; " +
                  AdviceFor(error, path));
}

Result<void> WriteWholeFile(const std::string& path, const std::string& text) {
  const mode_t mask = ::umask(0);
  ::umask(mask);
  return ReplaceFile(path, 0666 & ~mask,
                     [&](int file) { return WriteAll(file, text); });
}

}  // namespace tenure::os
