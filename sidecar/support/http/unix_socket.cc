#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <boost/asio/local/stream_protocol.hpp>
#include <cerrno>
#include <cstring>
#include <expected>
#include <filesystem>
#include <system_error>

#include "sidecar/support/base/hex.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/listening_socket.h"
#include "sidecar/support/http/port_owner.h"

namespace tenure::http {
namespace {

namespace fs = std::filesystem;
using UnixAddress = boost::asio::local::stream_protocol::endpoint;

constexpr int kUnixBacklog = 2560;  // as many as a group's control socket takes
// Another attempt is needed only if another process does the same at that
// moment.
constexpr int kNameAttempts = 8;
constexpr int kLockAttempts = 200;
constexpr int kLockPauseMs = 10;

std::unexpected<Error> SystemError(const std::string& what, int error,
                                   const char* flag) {
  return Fail(ErrorCode::kUnavailable, what + ": " + std::strerror(error) +
                                           "; choose another path with " +
                                           flag);
}

Result<void> MakeFolder(const std::string& path, const char* flag) {
  const fs::path folder = fs::path(path).parent_path();
  if (folder.empty()) return {};
  std::error_code error;
  if (fs::exists(folder, error)) return {};
  if (!fs::create_directories(folder, error) && error) {
    return SystemError("cannot make the folder " + folder.string(),
                       error.value(), flag);
  }
  // Set again because of the umask: clients need to enter the folder.
  fs::permissions(folder, fs::perms(0755), error);
  return {};
}

// An error if anything but an abandoned socket is at `path`.
Result<void> CheckAbandoned(const std::string& path, const char* flag) {
  struct stat found{};
  if (lstat(path.c_str(), &found) != 0) return {};
  if (!S_ISSOCK(found.st_mode)) {
    return Fail(ErrorCode::kConflict,
                path +
                    " is another file, not a socket; remove it or choose "
                    "another path with " +
                    flag);
  }
  const ListeningSocket probe(
      socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (probe.fd() < 0) return SystemError("cannot make a socket", errno, flag);
  const UnixAddress address(path);
  if (connect(probe.fd(), address.data(),
              static_cast<socklen_t>(address.size())) != 0) {
    if (errno == ECONNREFUSED || errno == ENOENT) return {};
    // EAGAIN: the backlog is full, so somebody listens.
    if (errno != EAGAIN) {
      return SystemError("cannot tell who uses " + path, errno, flag);
    }
  }
  ucred peer{};
  socklen_t size = sizeof peer;
  std::string owner;
  if (getsockopt(probe.fd(), SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
      peer.pid > 0) {
    owner = " by " + ProcessName(peer.pid);
  }
  return Fail(ErrorCode::kConflict, path + " is in use" + owner +
                                        "; choose another path with " + flag);
}

Result<gid_t> GroupId(const std::string& group) {
  if (const auto id = ReadNumber<gid_t>(group)) return *id;
  struct group entry{};
  struct group* found = nullptr;
  std::array<char, 16 * 1024> text;
  if (getgrnam_r(group.c_str(), &entry, text.data(), text.size(), &found) !=
          0 ||
      found == nullptr) {
    return Fail(ErrorCode::kInvalidArgument,
                "expected the name or number of a group, found \"" + group +
                    "\"; set --control-socket-group");
  }
  return found->gr_gid;
}

// Keeps a folder open and locked. Open, so that a socket in it has a short
// address even if the folder's path is long. Locked, so that two processes do
// not replace the same socket at once.
class Folder {
 public:
  explicit Folder(const std::string& path)
      : path_(path.empty() ? "." : path), fd_(Open(path_.c_str())) {
    // Anyone who can read the folder could hold the lock, so do not wait for
    // ever.
    for (int i = 0; i < kLockAttempts && ok() && !Lock(); ++i) {
      static_cast<void>(
          poll(nullptr, 0, kLockPauseMs));  // the kernel tells of no unlocking
    }
  }

  bool ok() const { return fd_.fd() >= 0; }
  std::string Path(const std::string& name) const { return path_ + "/" + name; }

  // For bind().
  UnixAddress Address(const std::string& name) const {
    const std::string path = Path(name);
    if (path.size() <= kMaxSocketPathBytes) return UnixAddress(path);
    return UnixAddress("/proc/self/fd/" + std::to_string(fd_.fd()) + "/" +
                       name);
  }

 private:
  static int Open(const char* path) {
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    // The folder can be entered but not listed: go on without the lock.
    return fd >= 0 ? fd : open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
  }
  bool Lock() const {
    return flock(fd_.fd(), LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK;
  }

  const std::string path_;
  const ListeningSocket fd_;  // closes it, which unlocks it
};

// A name that no other process uses or can guess.
std::string TemporaryName() {
  std::array<unsigned char, 8> random{};
  // If this gives too few bytes, the process id still makes the name unique.
  [[maybe_unused]] const ssize_t got =
      getrandom(random.data(), random.size(), GRND_NONBLOCK);
  return ".tenure-" + std::to_string(getpid()) + "-" + LowerHex(random);
}

// Binds to a new name in the folder. Returns the name, or errno.
std::expected<std::string, int> BindBeside(const Folder& folder, int fd) {
  int error = EADDRINUSE;
  for (int i = 0; i < kNameAttempts && error == EADDRINUSE; ++i) {
    std::string name = TemporaryName();
    const UnixAddress address = folder.Address(name);
    if (bind(fd, address.data(), static_cast<socklen_t>(address.size())) == 0) {
      return name;
    }
    error = errno;
  }
  return std::unexpected(error);
}

Result<void> GiveTo(const std::string& path, const std::string& before,
                    const std::string& group) {
  if (group.empty()) return {};
  const Result<gid_t> id = GroupId(group);
  if (!id) return std::unexpected(id.error());
  if (lchown(before.c_str(), static_cast<uid_t>(-1), *id) == 0) return {};
  return Fail(ErrorCode::kInvalidArgument,
              "cannot give " + path + " to the group " + group + ": " +
                  std::strerror(errno) +
                  "; the process must belong to it, or set "
                  "--control-socket-group");
}

}  // namespace

Result<ListeningSocket> ListenOnUnix(const std::string& path, unsigned mode,
                                     const std::string& group,
                                     const char* flag) {
  if (path.empty() || path.back() == '/' || path.size() > kMaxSocketPathBytes ||
      path.find('\0') != std::string::npos) {
    return Fail(ErrorCode::kInvalidArgument,
                "expected the path of a socket of at most 107 bytes, found " +
                    std::to_string(path.size()) + " bytes: \"" + path +
                    "\"; choose another with " + flag);
  }
  Result<void> ready = MakeFolder(path, flag);
  if (!ready) return std::unexpected(ready.error());
  const Folder folder(fs::path(path).parent_path().string());
  if (!folder.ok()) {
    return SystemError("cannot open the folder of " + path, errno, flag);
  }
  ready = CheckAbandoned(path, flag);
  if (!ready) return std::unexpected(ready.error());

  ListeningSocket listening(
      socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (listening.fd() < 0) {
    return SystemError("cannot make a socket", errno, flag);
  }
  const auto name = BindBeside(folder, listening.fd());
  if (!name) {
    return SystemError("cannot make the socket " + path, name.error(), flag);
  }
  const std::string before = folder.Path(*name);
  // From now on the destructor of `listening` removes the name.
  ready = listening.OwnPath(before);
  if (ready) ready = GiveTo(path, before, group);
  if (!ready) return std::unexpected(ready.error());
  if (chmod(before.c_str(), mode) != 0 ||
      listen(listening.fd(), kUnixBacklog) != 0 ||
      rename(before.c_str(), path.c_str()) != 0) {
    return SystemError("cannot make the socket " + path, errno, flag);
  }
  listening.MoveOwnedPath(path);
  return listening;
}

}  // namespace tenure::http
