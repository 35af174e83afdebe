// Runs work for each shard that this pod gets in its group.
//
//   const auto error = tenure::Shards(64, stop, [](tenure::Shard& shard) {
//     while (!shard.Stopping()) Step(shard);
//   });
//
// Thread safety: everything here may be shared by threads.
#ifndef TENURE_SHARDS_H_
#define TENURE_SHARDS_H_

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace tenure {

// A shard that this pod holds. It exists until the work returns.
class Shard {
 public:
  Shard(const Shard&) = delete;
  Shard& operator=(const Shard&) = delete;
  Shard(Shard&&) = delete;
  Shard& operator=(Shard&&) = delete;
  virtual ~Shard() = default;

  virtual int Number() const = 0;  // from 0 to Count() - 1
  virtual int Count() const = 0;

  // What to attach to a write that begins now; nullopt: there is no authority
  // to write, and Why() says why. Asks the sidecar each time. It stays valid
  // while the shard drains, for a last checkpoint. It waits about 10 seconds
  // for a slow sidecar.
  virtual std::optional<std::int64_t> Generation() = 0;
  virtual std::string Why() const = 0;
  // What a fence asks for beside the generation. It differs for each grant.
  virtual std::string Holder() const = 0;

  // Whether the work must stop, because the shard drains or is lost.
  virtual bool Stopping() const = 0;
  // Waits until then, and not for longer than that; whether it must stop.
  virtual bool WaitForStop(std::chrono::milliseconds at_most) const = 0;

 protected:
  Shard() = default;
};

// Calls `work` in a thread for each of the group's `count` shards that this pod
// gets. `work` should run until the shard is stopping; if it returns or throws
// earlier, it is restarted with back-off, and a shard that keeps throwing moves
// to another pod. When `stop` is true, all shards are drained, and the result
// is nullopt once all work has returned. A signal handler may set it.
//
// Returns an error for a bad argument, missing permissions, a missing group or
// control socket, or if no sidecar answers in the first 30 seconds.
// `control_socket` is as in LockOptions.
[[nodiscard]] std::optional<std::string> Shards(
    int count, const std::atomic<bool>& stop,
    const std::function<void(Shard&)>& work,
    const std::string& control_socket = "");

}  // namespace tenure

#endif  // TENURE_SHARDS_H_
