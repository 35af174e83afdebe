// The worker of the C++ client; see programs.py.

#include <spawn.h>
#include <sys/wait.h>
#include <tenure/lock.h>
#include <tenure/once.h>
#include <tenure/shards.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <stdexcept>
#include <string>
#include <thread>
#include <type_traits>

namespace {

using std::chrono::seconds;

std::atomic<bool> stop{false};

struct Panic {};  // not a std::exception

struct Call {
  std::string name, subject, work, key, behaviour;
  int timeout = 0, hold = 0, steps = 0;
};

std::string Now() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::to_string(std::chrono::duration<double>(now).count());
}

void Row(const Call& call, const std::string& text,
         const std::string& moment = Now()) {
  std::ofstream(std::getenv("LEDGER"), std::ios::app)
      << moment + " " + call.name + " " + text + "\n";
}

pid_t SpawnIdleChild() {
  std::string program = "sleep", time = "600";
  char* const arguments[] = {program.data(), time.data(), nullptr};
  pid_t child = 0;
  if (posix_spawnp(&child, "sleep", nullptr, nullptr, arguments, environ)) {
    throw std::runtime_error("sleep did not start");
  }
  return child;
}

bool Stopping(const tenure::Shard& shard) { return shard.Stopping(); }
bool Stopping(const tenure::Term& term) { return stop || term.Ended(); }
bool Stopping(const tenure::HeldLock& lock) { return lock.Ended() || stop; }

template <typename Grant>
void Work(const Call& call, Grant& grant) {
  constexpr bool kShard = std::is_same_v<Grant, tenure::Shard>;
  const auto generation = grant.Generation();
  if (!generation) throw std::runtime_error(grant.Why());
  std::string work = call.work, behaviour = call.behaviour;
  if constexpr (kShard) {
    work = "shard-" + std::to_string(grant.Number());
    if (behaviour == "finishes" || (grant.Number() && behaviour != "broken")) {
      behaviour = "succeeds";
    }
  }
  work += " " + std::to_string(*generation);
  Row(call, "start " + work);
  if (behaviour == "fails" || behaviour == "broken") {
    Row(call, "end " + work + " failed");
    throw std::runtime_error("the work failed");
  }
  if (behaviour == "panics") {
    Row(call, "end " + work + " failed");
    throw Panic{};
  }
  const pid_t child = behaviour == "forks" ? SpawnIdleChild() : 0;
  std::string result = "ok";
  for (int step = 0;; ++step) {
    const bool pinned = access(std::getenv("PIN"), F_OK) == 0;
    const std::string now = Now();
    if (access(std::getenv("DOWN"), F_OK) == 0) {
      result = "failed";
      break;
    }
    if (behaviour == "hangs" && step > 0 && pinned) {
      Row(call, "hang " + work);
    } else if (!Stopping(grant) && grant.Generation()) {
      Row(call, "write " + work, now);
    } else if (behaviour != "finishes") {
      if (!Stopping(grant)) {  // only this query failed
        std::this_thread::sleep_for(std::chrono::milliseconds(400));
        continue;
      }
      result = "stopped";
      break;
    }
    if (step >= call.steps && !pinned && !kShard) break;
    std::this_thread::sleep_for(std::chrono::milliseconds(400));
  }
  if (child != 0) {
    kill(child, SIGKILL);
    waitpid(child, nullptr, 0);
  }
  if (result == "failed") {
    Row(call, "end " + work + " failed");
    throw std::runtime_error("the dependency is down");
  }
  if constexpr (std::is_same_v<Grant, tenure::Term>) {
    if (behaviour == "finishes" && grant.Complete()) result = "completed";
  }
  Row(call, "end " + work + " " + result);
}

std::string Run(const Call& call) {
  tenure::OnceOptions options;
  options.timeout = seconds(call.timeout);
  options.stop = &stop;
  if (call.subject == "keyed_run") options.key = call.key;
  const auto work = [&](tenure::Term& term) {
    Work(call, term);
    return true;
  };
  const tenure::RunResult result = tenure::OnceWith(call.work, work, options);
  if (!result.Done()) return "error " + result.why;
  return result.outcome == tenure::RunOutcome::kRan ? "ok" : "done";
}

std::string Make(const Call& call) {
  if (call.subject == "shard") {
    const auto error = tenure::Shards(
        4, stop, [&](tenure::Shard& shard) { Work(call, shard); });
    return error ? "error " + *error : "ok";
  }
  if (call.subject == "lease") {
    tenure::Term term = tenure::Held("job", seconds(call.timeout));
    try {
      Work(call, term);
    } catch (...) {
      term.Release();
      throw;
    }
    term.Release();
    return "ok";
  }
  if (call.subject != "lock") return Run(call);
  tenure::HeldLock lock =
      tenure::Lock(call.key, seconds(call.timeout), seconds(call.hold));
  if (lock.Outcome() == tenure::LockOutcome::kBusy) return "busy";
  Work(call, lock);
  return lock.Unlock() ? "ok" : "error " + lock.Why();
}

}  // namespace

int main() {
  std::signal(SIGTERM, [](int) { stop = true; });
  for (Call call; !stop && std::cin >> call.name >> call.subject >> call.work >>
                               call.key >> call.timeout >> call.hold >>
                               call.steps >> call.behaviour;) {
    std::string answer;
    try {
      answer = Make(call);
    } catch (const std::exception& error) {
      answer = std::string("error ") + error.what();
    } catch (const Panic&) {
      answer = "error the work panicked";
    }
    std::replace(answer.begin(), answer.end(), '\n', ' ');
    Row(call, "told " + answer);
  }
}
