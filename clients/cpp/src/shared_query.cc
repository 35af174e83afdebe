#include "shared_query.h"

#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <utility>

namespace tenure {
namespace {

// The wait's own clock stops during a suspension.
constexpr std::chrono::milliseconds kCheckLimitEvery(100);

struct Registry {
  std::mutex mutex;
  std::map<std::string, std::weak_ptr<SharedQuery>> queries;
};

// Never destroyed, because threads may query while the process exits. A child
// replaces it: the threads that held its locks do not exist there.
Registry& TheRegistry() {
  static Registry* registry = [] {
    pthread_atfork(nullptr, nullptr, [] { registry = new Registry; });
    return new Registry;
  }();
  return *registry;
}

}  // namespace

std::shared_ptr<SharedQuery> SharedQuery::For(const std::string& key) {
  Registry& registry = TheRegistry();
  const std::lock_guard lock(registry.mutex);
  auto& queries = registry.queries;
  if (auto found = queries[key].lock()) return found;
  for (auto entry = queries.begin(); entry != queries.end();) {
    entry = entry->second.expired() ? queries.erase(entry) : std::next(entry);
  }
  auto made = std::make_shared<SharedQuery>();
  queries[key] = made;
  return made;
}

std::optional<Claim> SharedQuery::Ask(const std::function<Claim()>& request,
                                      BootTime limit) {
  std::unique_lock lock(mutex_);
  const std::uint64_t needed = started_ + 1;
  while (answered_ < needed && open_) {
    if (SinceBoot() >= limit) return std::nullopt;
    changed_.wait_for(
        lock, std::min<BootTime>(limit - SinceBoot(), kCheckLimitEvery));
  }
  if (answered_ >= needed) return claim_;

  open_ = true;
  ++started_;
  lock.unlock();
  // Also if `request` throws, or its thread is cancelled.
  const auto close = [&lock](SharedQuery* self) {
    if (!lock) lock.lock();
    self->open_ = false;
    self->changed_.notify_all();
  };
  const std::unique_ptr<SharedQuery, decltype(close)> closer(this, close);
  Claim claim = request();
  // The request was cut short, so another caller sends a new one.
  if (SinceBoot() >= limit) return std::nullopt;
  lock.lock();
  answered_ = started_;
  claim_ = std::move(claim);
  return claim_;
}

bool SharedQuery::TakePermit(int most) {
  const std::lock_guard lock(mutex_);
  if (permits_ == most) return false;
  ++permits_;
  return true;
}

int SharedQuery::PermitsTaken() {
  const std::lock_guard lock(mutex_);
  return permits_;
}

void SharedQuery::ReturnPermit() {
  const std::lock_guard lock(mutex_);
  --permits_;
}

}  // namespace tenure
