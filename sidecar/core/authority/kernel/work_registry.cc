#include "sidecar/core/authority/kernel/work_registry.h"

#include <algorithm>

namespace tenure {

WorkRegistry::Verdict WorkRegistry::Start(std::int64_t generation,
                                          const WorkRun& run,
                                          const Instant& now) {
  if (running() >= kMaxRunning) return Verdict::kFull;
  if (run == WorkRun{}) {
    ++by_hand_[generation];
    return Verdict::kTaken;
  }
  if (!run.id.empty()) {
    const std::vector<std::string> runs = Runs();
    if (std::ranges::find(runs, run.id) != runs.end()) {
      return Verdict::kRunUnderWay;
    }
    if (runs.size() >= kMaxRuns) return Verdict::kRunsFull;
  }
  guarded_.push_back(Guarded{generation, run, now});
  return Verdict::kTaken;
}

bool WorkRegistry::Finish(std::int64_t generation, const WorkRun& run) {
  if (run == WorkRun{}) {
    const auto found = by_hand_.find(generation);
    if (found == by_hand_.end()) return false;
    if (--found->second == 0) by_hand_.erase(found);
    return true;
  }
  // Remove only one entry. After a lost answer the guard may have registered
  // twice, and it finishes each registration separately.
  const auto same = [&](const Guarded& one) {
    return one.generation == generation && one.run == run;
  };
  const auto found = std::ranges::find_if(guarded_, same);
  if (found != guarded_.end()) guarded_.erase(found);
  return true;
}

void WorkRegistry::Keep(const WorkRun& run, const Instant& now) {
  for (Guarded& one : guarded_) {
    if (one.run.by != run.by) continue;
    one.heard = now;
    one.connected = true;
  }
}

void WorkRegistry::Disconnect(const std::string& by) {
  for (Guarded& one : guarded_) {
    if (one.run.by == by) one.connected = false;
  }
}

bool WorkRegistry::AnyConnected() const {
  return !by_hand_.empty() ||
         std::ranges::any_of(guarded_, &Guarded::connected);
}

bool WorkRegistry::IsNested(std::int64_t generation,
                            const std::string& by) const {
  return std::ranges::any_of(guarded_, [&](const Guarded& one) {
    return one.generation == generation && by.starts_with(one.run.by + ".");
  });
}

bool WorkRegistry::AnyBut(const std::string& by) const {
  return running() > std::ranges::count_if(guarded_, [&by](const Guarded& one) {
           return one.run.by == by;
         });
}

void WorkRegistry::Spare(const Instant& now, Duration wait) {
  const Instant least{now.boot - forget_after_ + wait,
                      now.raw - forget_after_ + wait};
  for (Guarded& one : guarded_) {
    one.heard.boot = std::max(one.heard.boot, least.boot);
    one.heard.raw = std::max(one.heard.raw, least.raw);
  }
}

void WorkRegistry::ForgetSilent(const Instant& now) {
  std::erase_if(guarded_, [&](const Guarded& one) {
    return ShortestElapsed(one.heard, now) >= forget_after_;
  });
}

Duration WorkRegistry::ForgetsIn(const Instant& now) const {
  Duration next = Duration::max();
  for (const Guarded& one : guarded_) {
    next = std::min(
        next,
        std::max(forget_after_ - ShortestElapsed(one.heard, now), Duration{0}));
  }
  return next;
}

std::int32_t WorkRegistry::running() const {
  auto count = static_cast<std::int32_t>(guarded_.size());
  for (const auto& [generation, works] : by_hand_) count += works;
  return count;
}

std::vector<std::string> WorkRegistry::Runs() const {
  std::vector<std::string> ids;
  for (const Guarded& one : guarded_) {
    if (!one.run.id.empty()) ids.push_back(one.run.id);
  }
  return ids;
}

}  // namespace tenure
