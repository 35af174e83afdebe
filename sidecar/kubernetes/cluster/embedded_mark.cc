#include "sidecar/kubernetes/cluster/embedded_mark.h"

#include <fcntl.h>

#include <filesystem>

#include "sidecar/config/sidecar_address.h"
#include "sidecar/config/sidecar_setup.h"
#include "sidecar/support/base/text.h"

namespace tenure::cluster {
namespace {

os::Descriptor OpenFolderOf(const std::string& socket) {
  if (socket.empty() || socket == config::kNoSocket) return {};
  const std::filesystem::path folder =
      std::filesystem::path(socket).parent_path() / ".";
  return os::Descriptor(
      ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

// Schedules lock other bytes of the same folder.
struct flock LockOfFirstByte(short type) {
  struct flock lock{};
  lock.l_type = type;
  lock.l_len = 1;
  return lock;
}

bool IsMarkedAsEmbedded(const std::string& socket) {
  struct flock lock = LockOfFirstByte(F_WRLCK);
  return ::fcntl(OpenFolderOf(socket).get(), F_OFD_GETLK, &lock) == 0 &&
         lock.l_type != F_UNLCK;
}

}  // namespace

os::Descriptor MarkAsEmbedded(const std::string& socket) {
  os::Descriptor folder = OpenFolderOf(socket);
  struct flock lock = LockOfFirstByte(F_RDLCK);
  if (::fcntl(folder.get(), F_OFD_SETLK, &lock) != 0) folder.Close();
  return folder;
}

Result<void> CheckClusterIsMeant(const config::Settings& settings,
                                 const config::Environment& environment) {
  if (settings.embedded || !settings.kubeconfig.empty() ||
      !settings.context.empty()) {
    return {};
  }
  for (const std::string& socket :
       {settings.status_socket, settings.control_socket,
        config::DefaultStatusSocket({}, environment).value_or(""),
        config::ControlSocket({}, environment).value_or("")}) {
    if (!IsMarkedAsEmbedded(socket)) continue;
    return Fail(ErrorCode::kInvalidArgument,
                "an embedded sidecar runs in the folder of " +
                    OneLine(socket, 120) +
                    ", but this command would change kubectl's current "
                    "cluster. Name the cluster with --context or --kubeconfig. "
                    "To stay local, pass --embedded to `tenure runs`; other "
                    "commands need `tenure dev`");
  }
  return {};
}

}  // namespace tenure::cluster
