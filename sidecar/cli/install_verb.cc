// `tenure install`: copies this program to where another container finds it,
// from an image that has no `cp`.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <expected>
#include <string>
#include <string_view>
#include <system_error>

#include "sidecar/cli/verbs.h"
#include "sidecar/config/build_info.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/os/descriptor.h"
#include "sidecar/support/os/whole_file.h"

namespace tenure::cli {
namespace {

constexpr mode_t kProgramMode = 0755;

bool CopyAll(int from, int to) {
  std::string block(std::size_t{64} * 1024, '\0');
  while (true) {
    const ssize_t got = read(from, block.data(), block.size());
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return got == 0;
    const auto size = static_cast<std::size_t>(got);
    if (!os::WriteAll(to, std::string_view(block).substr(0, size)))
      return false;
  }
}

// Whoever opens `path` at any time gets a whole program, the old one or the new
// one; after an error nothing has changed there.
Result<void> InstallOwnProgram(const std::string& path) {
  // The link leads to this program even if its file was replaced or removed.
  const os::Descriptor own(open("/proc/self/exe", O_RDONLY | O_CLOEXEC));
  if (own.get() < 0) {
    return Fail(ErrorCode::kUnavailable,
                "cannot read this program from /proc/self/exe: " +
                    std::generic_category().message(errno) + "; mount /proc");
  }
  return os::ReplaceFile(path, kProgramMode,
                         [&](int file) { return CopyAll(own.get(), file); });
}

}  // namespace

int RunInstall(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, {}, &InstallHelp, 1);
  if (!flags) return flags.error();
  if (flags->positionals.empty() || flags->positionals.front().empty()) {
    return config::Refuse(
        "expected a folder to install into, found none; write tenure install "
        "/shared",
        kExitUsage);
  }
  const std::string& folder = flags->positionals.front();
  const std::string path =
      folder + (folder.ends_with('/') ? "" : "/") + "tenure";
  if (const auto ok = InstallOwnProgram(path); !ok) {
    return config::Refuse(ok.error().message, kExitNotInstalled);
  }
  struct stat installed{};
  stat(path.c_str(), &installed);
  std::printf("installed %s (%.1f MB, tenure %s)\n", path.c_str(),
              static_cast<double>(installed.st_size) / 1e6,
              config::BuildVersion());
  return kExitOk;
}

config::VerbHelp InstallHelp() {
  return config::HelpText(
      "install DIR",
      "Copies this program to DIR/tenure. Use it in an init container, so "
      "that\n"
      "the application's container finds `tenure` on a shared volume. The\n"
      "program needs no library, so it runs in any image.\n\n"
      "DIR must exist and be writable. A tenure that is there already is\n"
      "replaced in one step; one that is running goes on.\n\n"
      "Exit codes: 0 installed; 64 wrong usage; 73 it could not be installed,\n"
      "and the message says why.\n",
      {},
      "  tenure install /shared\n"
      "  /shared/tenure exec -- /app/bill   # in the application's "
      "container\n");
}

}  // namespace tenure::cli
