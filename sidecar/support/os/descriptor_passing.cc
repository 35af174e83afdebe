#include "sidecar/support/os/descriptor_passing.h"

#include <sys/socket.h>

#include <array>
#include <cstring>
#include <utility>

namespace tenure::os {
namespace {

struct alignas(cmsghdr) ControlBuffer {
  std::array<char, CMSG_SPACE(sizeof(int))> bytes{};
};

msghdr MessageOf(iovec* data, ControlBuffer* control) {
  msghdr message{};
  message.msg_iov = data;
  message.msg_iovlen = 1;
  message.msg_control = control->bytes.data();
  // Without the padding, in which the kernel would put a second descriptor.
  message.msg_controllen = CMSG_LEN(sizeof(int));
  return message;
}

}  // namespace

ssize_t SendWithDescriptor(int socket, std::string_view bytes, int descriptor) {
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): it is only read
  iovec data{const_cast<char*>(bytes.data()), bytes.size()};
  ControlBuffer control;
  const msghdr message = MessageOf(&data, &control);
  cmsghdr* const header = CMSG_FIRSTHDR(&message);
  header->cmsg_level = SOL_SOCKET;
  header->cmsg_type = SCM_RIGHTS;
  header->cmsg_len = CMSG_LEN(sizeof descriptor);
  std::memcpy(CMSG_DATA(header), &descriptor, sizeof descriptor);
  return ::sendmsg(socket, &message, MSG_NOSIGNAL);
}

ssize_t ReceiveWithDescriptor(int socket, std::span<char> into,
                              Descriptor* passed) {
  iovec data{into.data(), into.size()};
  ControlBuffer control;
  msghdr message = MessageOf(&data, &control);
  const ssize_t got = ::recvmsg(socket, &message, MSG_CMSG_CLOEXEC);
  const cmsghdr* const header = got < 0 ? nullptr : CMSG_FIRSTHDR(&message);
  if (header == nullptr || header->cmsg_level != SOL_SOCKET ||
      header->cmsg_type != SCM_RIGHTS ||
      header->cmsg_len != CMSG_LEN(sizeof(int))) {
    return got;
  }
  int number = -1;
  std::memcpy(&number, CMSG_DATA(header), sizeof number);
  Descriptor received(number);
  if ((message.msg_flags & MSG_CTRUNC) == 0) *passed = std::move(received);
  return got;
}

}  // namespace tenure::os
