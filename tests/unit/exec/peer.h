// Peer: the other side of a link, in a sidecar's place: a listening socket and
// what was accepted last.
#ifndef TENURE_TESTS_UNIT_GATE_PEER_H_
#define TENURE_TESTS_UNIT_GATE_PEER_H_

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <string>

#include "sidecar/support/os/descriptor.h"

namespace tenure::exec {

class Peer {
 public:
  Peer() {
    std::string pattern = testing::TempDir() + "/link-XXXXXX";
    folder_ = ::mkdtemp(pattern.data());
    path_ = folder_ + "/s";
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    path_.copy(address.sun_path, path_.size());
    listening_ = os::Descriptor(::socket(AF_UNIX, SOCK_STREAM, 0));
    ::bind(listening_.get(), reinterpret_cast<const sockaddr*>(&address),
           sizeof address);
    ::listen(listening_.get(), 4);
  }
  ~Peer() {
    ::unlink(path_.c_str());
    ::rmdir(folder_.c_str());
  }

  const std::string& path() const { return path_; }
  void Accept() {
    made_ = os::Descriptor(::accept(listening_.get(), nullptr, nullptr));
  }
  std::string Read() const {
    std::array<char, 1024> text;
    const ssize_t got = ::recv(made_.get(), text.data(), text.size(), 0);
    return got < 0 ? "" : std::string(text.data(), static_cast<size_t>(got));
  }
  void Write(const std::string& text) const {
    ASSERT_EQ(::send(made_.get(), text.data(), text.size(), MSG_NOSIGNAL),
              static_cast<ssize_t>(text.size()));
  }
  void Hang() { made_.Close(); }

 private:
  std::string folder_;
  std::string path_;
  os::Descriptor listening_;
  os::Descriptor made_;
};

}  // namespace tenure::exec

#endif  // TENURE_TESTS_UNIT_GATE_PEER_H_
