// One HTTP exchange with a neighbour, over plain sockets, in a given time.
//
// Thread safety: free functions without state.
#ifndef TENURE_HTTP_EXCHANGE_H_
#define TENURE_HTTP_EXCHANGE_H_

#include <unistd.h>

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>

namespace tenure {

using BootTime = std::chrono::nanoseconds;

inline constexpr std::size_t kLargestAnswer = 64 * 1024;

// CLOCK_BOOTTIME: runs on while the machine is suspended.
BootTime SinceBoot();

// Ends the waiting of another thread, for good.
class Wake {
 public:
  Wake();
  ~Wake();
  Wake(const Wake&) = delete;
  Wake& operator=(const Wake&) = delete;

  void Set() const;
  bool IsSet() const;
  // Until Set() or `deadline`.
  void Wait(BootTime deadline) const;
  int fd() const { return fd_; }

 private:
  const int fd_;
};

// Tells a forked child from the process that made this object.
class Owner {
 public:
  bool InChild() const { return getpid() != pid_; }

 private:
  pid_t pid_ = getpid();
};

// A connected socket that ends with this object.
class Connection {
 public:
  // `address`: the path of a Unix socket, or "127.0.0.1:7421". Sends `request`.
  // Not open() if that failed or took until `deadline`. `wake` makes every
  // deadline pass at once; may be null, else it outlives this object. A forked
  // child closes its copy of a `lasting` one, so that the sidecar sees the
  // death of the parent.
  Connection(const std::string& address, const std::string& request,
             BootTime deadline, const Wake* wake = nullptr,
             bool lasting = false);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  bool open() const { return fd_ >= 0; }

  enum class Heard { kSomething, kNothing, kEnd };
  // Appends what comes first before `deadline`.
  Heard Read(BootTime deadline, std::string* received);
  // Whether the peer has closed it. Does not wait.
  bool Disconnected() const;
  // Ends the connection even if a child of vfork or clone has a copy.
  void ShutDown() const;
  // Withdraws the request. A response that is on its way can still be read.
  void HangUp() const;

 private:
  bool Connect(const std::string& address, BootTime deadline);
  bool Wait(short events, BootTime deadline) const;
  void Close();

  const Wake* const wake_;
  const bool lasting_;
  int fd_ = -1;
};

struct HttpAnswer {
  int status = 0;
  std::string body;
};

// nullopt: no whole answer before `deadline`, or none that is HTTP. `request`
// asks to close the connection after it.
std::optional<HttpAnswer> HttpExchange(const std::string& address,
                                       const std::string& request,
                                       BootTime deadline,
                                       const Wake* wake = nullptr);

}  // namespace tenure

#endif  // TENURE_HTTP_EXCHANGE_H_
