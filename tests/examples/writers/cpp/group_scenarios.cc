#include "group_scenarios.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <map>
#include <mutex>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "tenure/lock.h"
#include "tenure/shards.h"
#include "tenure/tenure.h"

namespace {

void Say(const std::string& line) { std::cout << line + "\n" << std::flush; }

std::string Hear() {
  std::string line;
  std::getline(std::cin, line);
  return line;
}

std::string Argument(const std::string& line) {
  return line.substr(line.find(' ') + 1);
}

std::string Refusal(const tenure::HeldLock& lock) {
  if (lock.Outcome() == tenure::LockOutcome::kBusy) {
    return "busy: " + lock.BusyHolder();
  }
  const bool error = lock.Outcome() == tenure::LockOutcome::kError;
  return (error ? "error: " : "not held: ") + lock.Why();
}

std::string One(const std::string& key, const tenure::LockOptions& options) {
  // A program may keep a lock long after it has unlocked it.
  static std::vector<tenure::HeldLock> kept;
  tenure::HeldLock& lock = kept.emplace_back(tenure::Lock(key, options));
  const auto first = lock.Generation();
  if (!first) return Refusal(lock);
  Say("locked " + lock.Key() + " " + std::to_string(*first) + " " +
      lock.Holder());
  std::atomic<bool> leaving{false};
  std::thread report([&lock, &leaving] {
    lock.WaitForEnd(tenure::Reader::kNoLimit);
    if (!leaving) Say("ended");
  });
  for (std::string line = Hear(); std::cin && line != "leave"; line = Hear()) {
    const auto generation = lock.Generation();
    Say(Argument(line) + (generation ? " " + std::to_string(*generation)
                                     : " not held: " + lock.Why()));
  }
  leaving = true;
  const bool held = lock.Unlock();
  report.join();
  return held ? "left" : "not held: " + lock.Why();
}

std::string Race(const std::string& key, std::size_t count,
                 const tenure::LockOptions& options) {
  std::mutex mutex;
  std::atomic<int> inside{0};
  int locked = 0;
  int most = 0;
  std::int64_t last = 0;
  std::string order = "rise";
  std::string why;
  const auto contend = [&] {
    tenure::HeldLock lock = tenure::Lock(key, options);
    const int together = ++inside;
    const auto generation = lock.Generation();
    {
      const std::lock_guard counting(mutex);
      if (lock) ++locked;
      if (!generation && why.empty()) why = ", " + lock.Why();
      if (generation.value_or(0) <= last) order = "do not rise";
      last = generation.value_or(0);
      most = std::max(most, together);
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    --inside;
  };
  std::vector<std::thread> threads(count);
  for (std::thread& thread : threads) thread = std::thread(contend);
  for (std::thread& thread : threads) thread.join();
  return std::to_string(locked) + " locked, at most " + std::to_string(most) +
         " at once, generations " + order + why;
}

std::string Many(std::size_t count, const tenure::LockOptions& options) {
  std::vector<tenure::HeldLock> all;
  while (all.size() < count) {
    all.push_back(tenure::Lock("many-" + std::to_string(all.size()), options));
    if (!all.back()) return Refusal(all.back());
  }
  Say("holding " + std::to_string(count));
  while (Hear() == "check") {
    int valid = 0;
    for (tenure::HeldLock& lock : all) valid += lock.Generation() ? 1 : 0;
    Say(std::to_string(valid) + " valid");
  }
  return "left";
}

// The commands for the work of each shard.
class Inbox {
 public:
  void Put(int shard, const std::string& command) {
    const std::lock_guard lock(mutex_);
    commands_[shard] = command;
  }

  std::string Take(int shard) {
    const std::lock_guard lock(mutex_);
    return std::exchange(commands_[shard], "");
  }

 private:
  std::mutex mutex_;
  std::map<int, std::string> commands_;
};

void Work(tenure::Shard& shard, Inbox& inbox) {
  const std::string number = std::to_string(shard.Number());
  const auto first = shard.Generation();
  if (!first) throw std::runtime_error(shard.Why());
  Say("start " + number + "/" + std::to_string(shard.Count()) + " " +
      std::to_string(*first) + " " + shard.Holder());
  while (!shard.WaitForStop(std::chrono::milliseconds(200))) {
    const std::string command = inbox.Take(shard.Number());
    if (command == "fail") throw std::runtime_error("broken");
    if (command == "panic") throw 3;
    if (command == "hang") {
      Say("hung " + number);
      while (inbox.Take(shard.Number()) != "free") {
        std::this_thread::sleep_for(std::chrono::milliseconds(20));
      }
      Say("freed " + number);
    }
    if (!command.empty()) return;
  }
  std::this_thread::sleep_for(std::chrono::milliseconds(200));
  const auto last = shard.Generation();
  Say(last ? "checkpoint " + number + " " + std::to_string(*last)
           : "lost " + number);
}

}  // namespace

int RunLocks(const std::string& socket) {
  Say("ready");
  for (std::string line = Hear(); std::cin; line = Hear()) {
    std::istringstream words(line);
    std::string command;
    std::string first;
    std::string second;
    int hold = 0;
    std::getline(std::getline(words, command, ' '), first, ' ') >> second >>
        hold;
    tenure::LockOptions options;
    options.control_socket = socket;
    if (command == "race") {
      Say(Race(first, std::stoul(second), options));
    } else if (command == "many") {
      Say(Many(std::stoul(first), options));
    } else {
      if (second != "forever") {
        options.timeout = std::chrono::seconds(std::stoi(second));
      }
      options.hold_at_least = std::chrono::seconds(hold);
      Say(One(first, options));
    }
  }
  return 0;
}

int RunShards(const std::string& socket) {
  Say("ready");
  const int count = std::stoi(Argument(Hear()));
  std::atomic<bool> stop{false};
  Inbox inbox;
  const std::thread reader([&stop, &inbox] {
    for (std::string line = Hear(); std::cin && line != "stop"; line = Hear()) {
      inbox.Put(std::stoi(Argument(line)), line.substr(0, line.find(' ')));
    }
    stop = true;
  });
  const auto work = [&inbox](tenure::Shard& shard) { Work(shard, inbox); };
  const auto error = tenure::Shards(count, stop, work, socket);
  Say(error ? "error: " + *error : "stopped");
  std::_Exit(0);  // the reader may still wait for a line
}
