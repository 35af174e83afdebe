// WatchRig: a watch under test, with a loop that the test itself turns and the
// events it brought.
#ifndef TENURE_TESTS_UNIT_KUBE_WATCH_RIG_H_
#define TENURE_TESTS_UNIT_KUBE_WATCH_RIG_H_

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "sidecar/kubernetes/kube/watch_stream.h"

namespace tenure::kube {

// Counts what the watch asks of it.
class CountingAccess : public access::AccessSource {
 public:
  explicit CountingAccess(access::ApiAccess access)
      : access_(std::make_shared<const access::ApiAccess>(std::move(access))) {}

  std::shared_ptr<const access::ApiAccess> Current() const override;
  void Refresh() override;
  void Set(access::ApiAccess access);
  int refreshes() const;

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const access::ApiAccess> access_;
  int refreshes_ = 0;
};

// Short enough for a test, long enough that a busy machine does not decide it.
WatchTiming QuickTiming();

// Plain HTTP at `port` of 127.0.0.1.
access::ApiAccess PlainAccess(std::uint16_t port);

class WatchRig {
 public:
  explicit WatchRig(access::ApiAccess access,
                    const WatchTiming& timing = QuickTiming());
  ~WatchRig() { watch_.reset(); }

  void Start(const std::string& resource_version = "");
  void Stop() { watch_->Stop(); }
  void Destroy() { watch_.reset(); }

  // Turns the loop until `done`; false if it does not come true within a bound
  // no healthy machine reaches.
  bool Until(const std::function<bool()>& done);
  bool UntilEvents(std::size_t count);
  bool UntilKind(WatchEvent::Kind kind);
  void TurnFor(std::chrono::milliseconds time);
  CountingAccess& access() { return access_; }
  const std::vector<WatchEvent>& events() const { return events_; }
  std::vector<WatchEvent::Kind> kinds() const;
  std::vector<std::string> revisions() const;  // of the kChanged
  int count(WatchEvent::Kind kind) const;
  // Runs in the sink, after the event is recorded.
  std::function<void(const WatchEvent&)> on_event;

 private:
  CountingAccess access_;
  boost::asio::io_context context_;
  std::vector<WatchEvent> events_;
  std::unique_ptr<LeaseWatch> watch_;
};

// One change of the Lease, then silence.
inline void SayOneChange(Peer& peer) {
  peer.SayStreamHead();
  peer.SayChunk(EventLine("MODIFIED", 99));
  peer.WaitForClose();
}

}  // namespace tenure::kube

#endif  // TENURE_TESTS_UNIT_KUBE_WATCH_RIG_H_
