// Uses the client as applications do: scenarios.py lists the commands. One
// more: `fork NAME` prints "NAME ok" from a child with a term of its own. The
// modes `mistakes` and `fork` are for test_client_native.py.

#include <unistd.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <functional>
#include <future>
#include <iostream>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "group_scenarios.h"
#include "tenure/lock.h"
#include "tenure/once.h"
#include "tenure/shards.h"
#include "tenure/tenure.h"

namespace {

std::atomic<bool> stop{false};

void Say(const std::string& line) { std::cout << line + "\n" << std::flush; }

// `action` returns "", or why it failed.
void AtOnce(int count, const std::function<std::string()>& action) {
  std::promise<void> start;
  const std::shared_future<void> started = start.get_future();
  std::vector<std::future<std::string>> calls;
  calls.reserve(static_cast<std::size_t>(count));
  for (int i = 0; i < count; ++i) {
    calls.push_back(std::async(std::launch::async, [started, &action] {
      started.wait();
      return action();
    }));
  }
  start.set_value();
  int good = 0;
  std::string why;
  for (std::future<std::string>& call : calls) {
    const std::string failure = call.get();
    if (failure.empty()) ++good;
    if (!failure.empty()) why = ", " + failure;
  }
  Say(std::to_string(good) + " ok" + why);
}

std::string OwnTerm(const std::string& address) {
  tenure::Term term = tenure::Reader("", address).Held();
  for (int round = 0; round < 3; ++round) {
    if (!term.Generation()) return "term: " + term.Why();
    const tenure::Claim claim = tenure::Reader("", address).Ask();
    if (!claim.Generation()) return "ask: " + claim.Why();
  }
  return "";
}

void Call(tenure::Term& term, const std::string& name) {
  const auto generation = term.Generation();
  Say(name + (generation ? " " + std::to_string(*generation)
                         : " not held: " + term.Why()));
}

void Obey(tenure::Term& term, const std::string& address) {
  Say("began " + term.Lease());
  std::vector<std::future<void>> calls;
  for (std::string command, argument; std::cin >> command >> argument;) {
    if (command == "call") {
      calls.push_back(std::async(std::launch::async,
                                 [&term, argument] { Call(term, argument); }));
    } else if (command == "fork") {
      if (fork() != 0) continue;
      Say(argument + " ok" + OwnTerm(address));
      _exit(0);
    } else if (command == "burst") {
      AtOnce(std::stoi(argument), [&term] {
        return term.Generation() ? "" : "term: " + term.Why();
      });
    } else {
      AtOnce(std::stoi(argument), [&address] { return OwnTerm(address); });
    }
  }
}

void Work(tenure::Term& term) {
  const auto generation = term.Generation();
  if (!generation) return;
  Say("began " + term.Lease() + " " + std::to_string(*generation));
  std::string command;
  while (std::cin >> command && command == "check") {
    if (!term.Generation()) return;
    Say("held");
  }
  if (command == "fail") throw std::runtime_error("broken");
  if (command == "wait") term.WaitForEnd(std::chrono::hours(1));
}

void SlowBlock(const tenure::Reader& reader, bool release) {
  tenure::Term term = reader.Held();
  Say("began " + term.Lease() + " " +
      std::to_string(term.Generation().value_or(0)));
  std::atomic<bool> leaving{false};
  std::thread report([&term, &leaving] {
    term.WaitForEnd(tenure::Reader::kNoLimit);
    if (!leaving) Say("ended");
  });
  for (std::string word;
       std::cin >> word && word == "call" && std::cin >> word;) {
    Call(term, word);
  }
  leaving = true;
  if (release) term.Release();
  term.Leave();
  report.join();
  Say("left");
  for (std::string ignored; std::cin >> ignored;) {
  }
}

bool ObeyInRun(tenure::Term& term) {
  std::string command;
  std::getline(std::cin, command);
  if (command == "fail") throw std::runtime_error("broken");
  if (command == "wait") term.WaitForEnd(tenure::Reader::kNoLimit);
  return true;
}

std::string Run(const tenure::Control& control, const std::string& id,
                const tenure::OnceOptions& options,
                const std::function<bool(tenure::Term&)>& then) {
  const auto work = [&id, &then](tenure::Term& term) {
    const auto generation = term.Generation();
    if (!generation) return false;
    Say("running " + id + " " + std::to_string(*generation));
    return then(term);
  };
  try {
    const tenure::RunResult result = control.OnceWith(id, work, options);
    if (result.outcome == tenure::RunOutcome::kRan) return "ran " + id;
    if (result.outcome == tenure::RunOutcome::kSkipped) return "skipped " + id;
    const bool not_held = result.outcome == tenure::RunOutcome::kNotHeld;
    return (not_held ? "not held: " : "error: ") + result.why;
  } catch (const std::runtime_error& error) {
    return std::string("failed: ") + error.what();
  }
}

void Stoppable(const tenure::Control& control, const std::string& id,
               tenure::OnceOptions options, bool completes) {
  std::atomic<bool> stopped{false};
  options.stop = &stopped;
  std::thread reader([&stopped] {
    std::string ignored;
    std::getline(std::cin, ignored);
    stopped = true;
  });
  Say(Run(control, id, options, [completes](tenure::Term& term) {
    term.WaitForEnd(tenure::Reader::kNoLimit);
    return !completes || term.Complete();
  }));
  reader.join();
}

std::string Race(const tenure::Control& control, const std::string& id,
                 const tenure::OnceOptions& options, int count) {
  std::atomic<int> worked{0};
  const auto work = [&worked](tenure::Term& term) {
    if (!term.Generation()) return false;
    ++worked;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    return true;
  };
  std::vector<std::future<tenure::RunResult>> calls(
      static_cast<std::size_t>(count));
  for (auto& call : calls) {
    call = std::async(std::launch::async,
                      [&] { return control.OnceWith(id, work, options); });
  }
  int ran = 0;
  int skipped = 0;
  std::string why;
  for (auto& call : calls) {
    const tenure::RunResult result = call.get();
    if (result.outcome == tenure::RunOutcome::kRan) ++ran;
    if (result.outcome == tenure::RunOutcome::kSkipped) ++skipped;
    if (!result.Done() && why.empty()) why = ", " + result.why;
  }
  return std::to_string(worked) + " worked, " + std::to_string(ran) + " ran, " +
         std::to_string(skipped) + " skipped" + why;
}

void Runs(const std::string& socket) {
  Say("ready");
  std::string lease;
  tenure::OnceOptions options;
  for (std::string line; std::getline(std::cin, line);) {
    std::istringstream words(line);
    std::string command;
    std::string id;
    std::string argument;
    std::getline(std::getline(words, command, ' '), id, ' ') >> argument;
    const tenure::Control control(lease, socket);
    if (command == "set") {
      if (id == "key") options.key = argument;
      if (id == "lapse") options.lapse = true;
      if (id == "lease") lease = argument;
    } else if (command == "race") {
      Say(Race(control, id, options, std::stoi(argument)));
    } else if (command == "stoppable") {
      Stoppable(control, id, options, argument == "complete");
    } else {
      tenure::OnceOptions timed = options;
      if (!argument.empty())
        timed.timeout = std::chrono::seconds(std::stoi(argument));
      Say(Run(control, id, timed, ObeyInRun));
    }
  }
}

// Prints the outcome of each wrong call, and then "done".
void Mistakes(const std::string& socket) {
  const tenure::Reader reader("", socket);
  const tenure::Control control("", socket);
  const std::chrono::seconds negative(-1);
  const auto say = [](const tenure::RunResult& result) {
    Say((result.outcome == tenure::RunOutcome::kError ? "error: " : "other: ") +
        result.why);
  };
  tenure::OnceOptions empty_key;
  empty_key.key = "";
  Say("error: " + reader.EachTerm(stop, nullptr).value_or(""));
  say(control.Once("a", nullptr));
  Say("error: " + tenure::Shards(1, stop, nullptr, socket).value_or(""));
  say(control.OnceWith("a", ObeyInRun, empty_key));
  Say("error: " + tenure::Lock("a", {{}, negative, socket}).Why());
  Say("done");
  std::cin.get();
  Say(reader.Held().Complete() ? "completed" : "error: not the term of a run");
}

// Forks in a run and under a lock. The child prints why it has no generation,
// destroys both, prints "child left" and stays. The parent obeys `call NAME`.
void Fork(const std::string& socket) {
  {
    tenure::HeldLock lock =
        tenure::Lock("a", {tenure::Reader::kNoLimit, {}, socket});
    const auto work = [&lock](tenure::Term& term) {
      if (fork() == 0) {
        Call(term, "child");
        return true;
      }
      for (std::string word; std::cin >> word >> word;) {
        Call(term, lock.Generation() ? word : lock.Why());
      }
      return true;
    };
    if (tenure::Control("", socket).Once("a", work).Done()) return;
  }
  Say("child left");
  pause();
}

}  // namespace

int main(int /*count*/, char** arguments) {
  const tenure::Reader reader("", arguments[1]);
  const std::string mode = arguments[2];
  if (mode == "block" || mode == "release") {
    SlowBlock(reader, mode == "release");
    return 0;
  }
  if (mode == "lock") return RunLocks(arguments[1]);
  if (mode == "shards") return RunShards(arguments[1]);
  if (mode == "once") {
    Runs(arguments[1]);
    return 0;
  }
  if (mode == "mistakes" || mode == "fork") {
    (mode == "fork" ? Fork : Mistakes)(arguments[1]);
    return 0;
  }
  if (mode == "term") {
    tenure::Term term = reader.Held();
    Obey(term, arguments[1]);
    return 0;
  }
  std::signal(SIGTERM, [](int) { stop = true; });
  try {
    const auto error = reader.EachTerm(stop, Work);
    Say(error ? "failed: " + *error : "stopped");
  } catch (const std::runtime_error& error) {
    Say(std::string("failed: ") + error.what());
  }
}
