// Descriptor: a file descriptor that is closed with its owner.
//
// Thread safety: one thread at a time.
#ifndef TENURE_OS_DESCRIPTOR_H_
#define TENURE_OS_DESCRIPTOR_H_

#include <sys/syscall.h>
#include <sys/types.h>
#include <unistd.h>

#include <utility>

#include "sidecar/support/base/instant.h"

namespace tenure::os {

class Descriptor {
 public:
  Descriptor() = default;
  explicit Descriptor(int fd) : fd_(fd) {}
  Descriptor(Descriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    Close();
    fd_ = std::exchange(other.fd_, -1);
    return *this;
  }
  ~Descriptor() { Close(); }

  int get() const { return fd_; }  // -1: none
  void Close() {
    if (fd_ >= 0) ::close(fd_);
    fd_ = -1;
  }

 private:
  int fd_ = -1;
};

// Of a process; it holds none if there is no such process, or the kernel
// refuses (errno). Called by number: older C libraries have no function for it.
inline Descriptor OpenProcess(pid_t pid) {
  return Descriptor(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0U)));
}

// poll(2) for one descriptor, a minute at most. A signal may end it early.
bool Poll(int fd, short events, Duration at_most = Duration{0});

// How many are open in this process; 0 without /proc.
int CountDescriptors();

// For options that no answer depends on: a failure is ignored.
void SetSocketOption(int fd, int level, int name, int value);

// TCP begins to probe the peer after `silence`. It ends the connection when the
// peer has not answered for `unacknowledged`, kept within 250 ms and 60 s.
void NoticeDeadPeer(int fd, std::chrono::seconds silence,
                    Duration unacknowledged);

}  // namespace tenure::os

#endif  // TENURE_OS_DESCRIPTOR_H_
