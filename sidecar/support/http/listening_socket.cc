#include "sidecar/support/http/listening_socket.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <boost/asio/ip/tcp.hpp>
#include <cerrno>
#include <cstring>
#include <sstream>

#include "sidecar/support/http/port_owner.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::http {
namespace {

using Endpoint = boost::asio::ip::tcp::endpoint;

constexpr int kBacklog = 512;

bool NoSuchFamily(int error) {
  return error == EAFNOSUPPORT || error == EADDRNOTAVAIL ||
         error == EPROTONOSUPPORT;
}

Error PortError(const Endpoint& endpoint, const char* flag, int error) {
  const ErrorCode code =
      error == EADDRINUSE ? ErrorCode::kConflict : ErrorCode::kUnavailable;
  if (flag == nullptr) return {code, ""};
  std::ostringstream text;
  if (error == EADDRINUSE) {
    const std::string owner = PortOwner(endpoint.port());
    text << endpoint << " is in use" << (owner.empty() ? "" : " by " + owner)
         << "; choose another with " << flag;
  } else {
    text << "cannot listen on " << endpoint << ": " << std::strerror(error)
         << "; choose another port with " << flag;
  }
  return {code, text.str()};
}

}  // namespace

ListeningSocket::~ListeningSocket() {
  if (fd_ >= 0) close(fd_);
  if (!path_.empty() && InPlace()) unlink(path_.c_str());
}

bool ListeningSocket::InPlace() const {
  if (path_.empty()) return true;
  struct stat found{};
  return lstat(path_.c_str(), &found) == 0 && found.st_dev == device_ &&
         found.st_ino == inode_;
}

ListeningSocket& ListeningSocket::operator=(ListeningSocket&& other) noexcept {
  std::swap(fd_, other.fd_);
  std::swap(path_, other.path_);
  std::swap(device_, other.device_);
  std::swap(inode_, other.inode_);
  return *this;
}

std::uint16_t ListeningSocket::port() const {
  if (!path_.empty()) return 0;
  Endpoint endpoint;
  auto size = static_cast<socklen_t>(endpoint.capacity());
  const bool found = getsockname(fd_, endpoint.data(), &size) == 0;
  return found ? endpoint.port() : 0;
}

Result<void> ListeningSocket::OwnPath(const std::string& path) {
  struct stat found{};
  if (lstat(path.c_str(), &found) != 0) {
    return Fail(ErrorCode::kUnavailable,
                "cannot look at " + path + ": " + std::strerror(errno));
  }
  path_ = path;
  device_ = found.st_dev;
  inode_ = found.st_ino;
  return {};
}

Result<std::optional<ListeningSocket>> ListenOnTcp(const char* address,
                                                   std::uint16_t port,
                                                   const char* flag,
                                                   int buffer_bytes) {
  const Endpoint endpoint(boost::asio::ip::make_address(address), port);
  const bool v6 = endpoint.address().is_v6();
  const int fd = socket(v6 ? AF_INET6 : AF_INET,
                        SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0 && v6 && NoSuchFamily(errno)) return std::nullopt;
  if (fd < 0) return std::unexpected(PortError(endpoint, flag, errno));
  ListeningSocket listening(fd);
  os::SetSocketOption(fd, SOL_SOCKET, SO_REUSEADDR, 1);
  // Inherited by accepted sockets: each reply is one write.
  os::SetSocketOption(fd, IPPROTO_TCP, TCP_NODELAY, 1);
  // Inherited, too; it has to be set before a connection exists. It limits the
  // requests that wait because their client does not read the replies. On a
  // Unix socket they count as the client's memory.
  os::SetSocketOption(fd, SOL_SOCKET, SO_RCVBUF, buffer_bytes);
  const bool only_v6 = !endpoint.address().is_unspecified();
  if (v6) os::SetSocketOption(fd, IPPROTO_IPV6, IPV6_V6ONLY, only_v6);
  if (bind(fd, endpoint.data(), static_cast<socklen_t>(endpoint.size())) != 0) {
    if (v6 && NoSuchFamily(errno)) return std::nullopt;
    return std::unexpected(PortError(endpoint, flag, errno));
  }
  // Only listen() notices some of the sockets that use the same port.
  if (listen(fd, kBacklog) != 0) {
    return std::unexpected(PortError(endpoint, flag, errno));
  }
  return listening;
}

Result<ListeningSocket> ListenOnEveryAddress(std::uint16_t port,
                                             const char* flag) {
  auto socket = ListenOnTcp("::", port, flag);
  if (socket && !*socket) socket = ListenOnTcp("0.0.0.0", port, flag);
  if (!socket) return std::unexpected(socket.error());
  return **std::move(socket);
}

}  // namespace tenure::http
