#include "tenure/shards.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <future>
#include <iterator>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "control_socket.h"
#include "demand.h"
#include "grace.h"
#include "grant.h"
#include "http_exchange.h"
#include "shared_query.h"
#include "sidecar.h"
#include "tenure/tenure.h"
#include "waiter.h"

namespace tenure {
namespace {

using Work = std::function<void(Shard&)>;

constexpr std::chrono::seconds kFirstBackoff(1);
constexpr std::chrono::seconds kLongestBackoff(30);
constexpr std::chrono::seconds kBetweenJoins(1);
constexpr std::chrono::seconds kQueryFor(10);
constexpr std::chrono::milliseconds kBetweenQueries(100);
constexpr std::size_t kLongestText = 1000;

// An entry in a worker's list.
struct Listed {
  int number = 0;
  std::string grant;
  std::string holder;
  bool draining = false;
};

std::vector<Listed> ShardsIn(const std::string& document) {
  std::vector<Listed> all;
  for (const std::string& entry : Objects(document)) {
    const std::string number = Digits(entry, R"("shard":)", ",}", 9);
    if (number.empty()) continue;
    all.push_back({std::stoi(number), Text(entry, R"("grant":")", kLongestText),
                   Text(entry, R"("holder":")", kLongestText),
                   entry.find(R"("draining":true)") != std::string::npos});
  }
  return all;
}

// One grant of a shard, and the thread of its work.
class ShardRun final : public Shard {
 public:
  // `work` outlives this object.
  ShardRun(Listed listed, int count, std::unique_ptr<Grant> grant,
           const Work* work)
      : listed_(std::move(listed)),
        count_(count),
        grant_(std::move(grant)),
        stopping_(listed_.draining),
        thread_([this, work] { Run(*work); }) {}
  ShardRun(const ShardRun&) = delete;
  ShardRun& operator=(const ShardRun&) = delete;
  ShardRun(ShardRun&&) = delete;
  ShardRun& operator=(ShardRun&&) = delete;
  ~ShardRun() override { thread_.join(); }

  int Number() const override { return listed_.number; }
  int Count() const override { return count_; }
  std::string Holder() const override { return listed_.holder; }

  std::optional<std::int64_t> Generation() override {
    if (lost_) return std::nullopt;
    // All shards may ask at once, and a slow response must not cost a
    // checkpoint.
    const BootTime until = SinceBoot() + kQueryFor;
    Claim claim = grant_->Query();
    while (!claim.Generation() && Grant::RefusalIn(claim).status == 0 &&
           !lost_ && SinceBoot() < until) {
      std::this_thread::sleep_for(kBetweenQueries);
      claim = grant_->Query();
    }
    if (Grant::RefusalIn(claim).status != 0) Lose(claim.Why());
    const std::lock_guard lock(mutex_);
    if (lost_) return std::nullopt;
    why_ = claim.Why();
    return claim.Generation();
  }

  std::string Why() const override {
    const std::lock_guard lock(mutex_);
    return why_;
  }

  bool Stopping() const override { return stopping_; }

  bool WaitForStop(std::chrono::milliseconds at_most) const override {
    std::unique_lock lock(mutex_);
    return stopped_.wait_for(
        lock, std::min<std::chrono::milliseconds>(at_most, kYears),
        [this] { return Stopping(); });
  }

  void Stop() {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    stopped_.notify_all();
  }

  // Whether this is its first end.
  bool End(const std::string& why) {
    const std::lock_guard lock(mutex_);
    const bool first = !lost_.exchange(true);
    if (first) why_ = why;
    stopping_ = true;
    stopped_.notify_all();
    return first;
  }

  void Lose(const std::string& why) {
    if (End(why)) Log("lost " + Name() + ": " + why);
  }

  // Logs work that ignores its stop. For one thread at a time.
  void Remind() {
    if (!stopping_ || !working_) return;
    if (!overdue_) overdue_.emplace();
    if (const auto elapsed = overdue_->Due()) {
      Log("the work of " + Name() + " has not returned " + *elapsed +
          " after it was told to stop");
    }
  }

  bool finished() const { return finished_; }

 private:
  std::string Name() const { return "shard " + std::to_string(listed_.number); }

  // Repeats the work until it is stopped, and then unlocks the shard.
  void Run(const Work& work) {
    const auto turn = SharedQuery::For(Name() + "\n" + grant_->address());
    if (AwaitTurn(*turn)) {
      working_ = true;
      Repeat(work);
      working_ = false;
      turn->ReturnPermit();
    }
    End("the shard was unlocked");
    grant_->Release();
    finished_ = true;
  }

  // Waits until no earlier work of this shard runs in the process, and reports
  // failures meanwhile, so that the shard moves. False if it is stopped first.
  bool AwaitTurn(SharedQuery& turn) {
    auto backoff = kFirstBackoff;
    for (BootTime due = SinceBoot() + backoff; !Stopping();
         WaitForStop(kBetweenQueries)) {
      if (turn.TakePermit(1)) return true;
      if (SinceBoot() < due) continue;
      grant_->Report(/*succeeded=*/false);
      backoff = std::min(2 * backoff, kLongestBackoff);
      due = SinceBoot() + backoff;
    }
    return false;
  }

  void Repeat(const Work& work) {
    for (auto backoff = kFirstBackoff; !Stopping();
         backoff = std::min(2 * backoff, kLongestBackoff)) {
      const BootTime began = SinceBoot();
      const bool succeeded = Attempt(work);
      if (!Stopping()) grant_->Report(succeeded);
      if (SinceBoot() - began >= kLongestBackoff) backoff = kFirstBackoff;
      WaitForStop(backoff);
    }
  }

  bool Attempt(const Work& work) {
#if defined(__cpp_exceptions)
    try {
      work(*this);
    } catch (const std::exception& error) {
      Log(Name() + " failed: " + error.what());
      return false;
    } catch (...) {
      if (!std::current_exception()) throw;  // pthread_exit must go on
      Log(Name() + " failed with an exception that is not a std::exception");
      return false;
    }
#else
    work(*this);
#endif
    return true;
  }

  const Listed listed_;
  const int count_;
  const std::unique_ptr<Grant> grant_;
  mutable std::mutex mutex_;  // for why_, and to change the next two
  std::atomic<bool> stopping_;
  std::atomic<bool> lost_{false};
  std::atomic<bool> working_{false};
  std::atomic<bool> finished_{false};
  std::optional<Reminder> overdue_;
  mutable std::condition_variable stopped_;
  std::string why_;
  std::thread thread_;  // last, because it uses the others
};

// Runs the shards of one worker grant.
class Worker {
 public:
  Worker(Grant::Result joined, int count, const Work* work)
      : grant_(std::move(joined.grant)),
        count_(count),
        work_(work),
        claim_(std::move(joined.claim)) {}

  // Returns when the grant is lost or `stop` is true. All work is then told to
  // stop.
  void Serve(const std::atomic<bool>& stop) {
    follower_ = std::thread([this] {
      Grace unused;  // a worker does not outlast a stall
      grant_->Follow([this](const Claim& claim) { Hear(claim); },
                     [this] { return Valid(); }, Keeping::kUntilUnlocked, done_,
                     nullptr, unused);
    });
    while (!stop && !lost_) {
      CheckWork();
      std::this_thread::sleep_for(kCheckStopEvery);
    }
    {
      const std::lock_guard lock(mutex_);
      leaving_ = true;
      for (const auto& [id, shard] : shards_) shard->Stop();
    }
    grant_->Release();  // the sidecar takes no more shards, and admits the next
                        // join
    grant_->ReturnPermit();
  }

  // Waits for all work, because a disconnect frees the shards at once.
  // REQUIRES: Serve has returned.
  void Leave() {
    while (CheckWork()) std::this_thread::sleep_for(kCheckStopEvery);
    done_.Set();
    follower_.join();
    grant_->Close();
  }

 private:
  // Logs hung work. Returns whether any shard is unfinished.
  bool CheckWork() {
    const std::lock_guard lock(mutex_);
    bool unfinished = false;
    for (const auto& [id, shard] : shards_) {
      shard->Remind();
      unfinished = unfinished || !shard->finished();
    }
    return unfinished;
  }

  BootTime Valid() const {
    return lost_ ? BootTime{0} : std::max(claim_.Left(), BootTime{1});
  }

  void Hear(const Claim& claim) {
    if (lost_) return;
    const std::lock_guard lock(mutex_);
    const bool refused = Grant::RefusalIn(claim).status != 0;
    if (claim.Generation()) {
      claim_ = claim;
      Reconcile(ShardsIn(Grant::DocumentIn(claim)));
    } else if (refused || !claim_.Generation()) {
      lost_ = true;
      // The sidecar ends a leaving worker that has no shards left.
      bool expected = leaving_;
      for (const auto& [id, shard] : shards_) {
        if (shard->End(claim.Why())) expected = false;
      }
      if (!expected) Log("lost " + grant_->subject() + ": " + claim.Why());
    }
  }

  void Reconcile(std::vector<Listed> all) {
    std::set<std::string> granted;
    for (Listed& listed : all) {
      granted.insert(listed.grant);
      Update(std::move(listed));
    }
    // Logging a loss can block, so all are stopped first.
    for (const auto& [id, shard] : shards_) {
      if (granted.count(id) == 0) shard->Stop();
    }
    for (auto entry = shards_.begin(); entry != shards_.end();) {
      const bool withdrawn = granted.count(entry->first) == 0;
      if (withdrawn) entry->second->Lose("the sidecar has withdrawn the shard");
      const bool gone = withdrawn && entry->second->finished();
      entry = gone ? shards_.erase(entry) : std::next(entry);
    }
  }

  void Update(Listed listed) {
    const std::string id = listed.grant;
    if (const auto known = shards_.find(id); known != shards_.end()) {
      if (listed.draining) known->second->Stop();
      if (!known->second->finished()) return;
      // A grant that is listed after its unlock is only unlocked again.
      listed.draining = true;
    }
    if (leaving_) return;
    shards_[id] = std::make_unique<ShardRun>(std::move(listed), count_,
                                             grant_->ShardGrant(id), work_);
  }

  const std::shared_ptr<Grant> grant_;
  const int count_;
  const Work* const work_;
  Claim claim_;  // the follower's last valid answer
  std::atomic<bool> lost_{false};
  const Wake done_;
  std::thread follower_;
  std::mutex mutex_;  // for the members below
  bool leaving_ = false;
  std::map<std::string, std::unique_ptr<ShardRun>> shards_;  // by grant id
};

}  // namespace

std::optional<std::string> Shards(int count, const std::atomic<bool>& stop,
                                  const Work& work,
                                  const std::string& control_socket) {
  if (!work) return kEmptyWork;
  const std::string socket = ControlSocket(control_socket);
  Demand demand;
  demand.kind = GrantKind::kWorker;
  demand.shards = count;
  ControlRequest join{demand, "the group was not joined", {}};
  // Hung work must not delay the next join. The destructor waits for it.
  std::list<std::future<void>> leaving;
  for (; !stop; join.restarting = true) {
    ControlResult result =
        AcquireOnControl(socket, join, Reader::kNoLimit, &stop);
    if (stop) break;
    if (!result.acquired.grant) return result.why;
    const BootTime next = SinceBoot() + kBetweenJoins;
    const auto worker =
        std::make_shared<Worker>(std::move(result.acquired), count, &work);
    worker->Serve(stop);
    leaving.remove_if([](const std::future<void>& left) {
      return left.wait_for(BootTime{0}) == std::future_status::ready;
    });
    leaving.push_back(
        std::async(std::launch::async, [worker] { worker->Leave(); }));
    while (!stop && SinceBoot() < next) {
      std::this_thread::sleep_for(kCheckStopEvery);
    }
  }
  return std::nullopt;
}

}  // namespace tenure
