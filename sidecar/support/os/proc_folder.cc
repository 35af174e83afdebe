#include "sidecar/support/os/proc_folder.h"

#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <charconv>
#include <optional>
#include <string>
#include <system_error>

#include "sidecar/support/os/descriptor.h"
#include "sidecar/support/os/whole_file.h"

namespace tenure::os {
namespace {

int Root() {
  // Opened once, before the command runs; the watchdog inherits it.
  static const Descriptor kRoot(
      ::open("/proc", O_PATH | O_DIRECTORY | O_CLOEXEC));
  return kRoot.get();
}

}  // namespace

bool ShowsOurNamespace() {
  std::array<char, 16> text;
  const ssize_t got = ::readlinkat(Root(), "self", text.data(), text.size());
  pid_t shown = 0;
  return got > 0 &&
         std::from_chars(text.data(), text.data() + got, shown).ec ==
             std::errc{} &&
         shown == ::getpid();
}

OpenedFolder OpenProcFolder(const std::string& path) {
  const int file =
      ::openat(Root(), path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  DIR* const folder = file < 0 ? nullptr : ::fdopendir(file);
  if (file >= 0 && folder == nullptr) ::close(file);
  return {folder, &::closedir};
}

std::optional<std::string> ReadProcFile(const std::string& path) {
  const Descriptor file(::openat(Root(), path.c_str(), O_RDONLY | O_CLOEXEC));
  return file.get() < 0 ? std::nullopt : ReadAll(file.get());
}

}  // namespace tenure::os
