#include "sidecar/exec/fence/takeover_trial.h"

#include <chrono>
#include <cstddef>
#include <future>
#include <tuple>
#include <utility>

#include "sidecar/exec/process/command.h"

namespace tenure::fence {
namespace {

// Enough for a load balancer to spread them over its servers.
constexpr std::size_t kTrialConnections = 8;
constexpr std::chrono::seconds kWriteLimit(15);
// Above the 120 s for which PgBouncer lets a dropped user's statement wait.
constexpr std::chrono::seconds kRefusalLimit(150);

constexpr char kOldConnections[] = "old-connections";
constexpr char kOldLogin[] = "old-login";
constexpr char kStartTransaction[] = "START TRANSACTION READ WRITE";
constexpr char kRepeatTest[] = "Remove the cause, and repeat the test";

// Leaves the transaction open.
Result<void> StartWriting(const Session& session,
                          const std::vector<std::string>& writes,
                          std::chrono::seconds limit) {
  Result<Rows> answer = session(kStartTransaction, limit);
  for (const std::string& write : writes) {
    if (answer) answer = session(write, limit);
  }
  if (!answer) return std::unexpected(answer.error());
  return {};
}

Result<void> WriteAndRollBack(const Session& session,
                              const std::vector<std::string>& writes,
                              std::chrono::seconds limit) {
  Result<void> written = StartWriting(session, writes, limit);
  std::ignore = session("ROLLBACK", limit);
  return written;
}

// `passed`, if the fence refuses every one of the writes.
FenceCheck TryStaleWrites(const Session& session,
                          const std::vector<std::string>& writes,
                          FenceCheck passed) {
  for (const std::string& write : writes) {
    const auto written = WriteAndRollBack(session, {write}, kRefusalLimit);
    if (written) {
      return {passed.name, Verdict::kFail,
              "the replaced term could still run " + write,
              "Make the address lead to one server, through no pooler that "
              "drops the user or PGOPTIONS, and run the SQL of `tenure fence` "
              "again"};
    }
    if (written.error().code == ErrorCode::kUnavailable) break;
    if (written.error().code != ErrorCode::kConflict) {
      return {passed.name, Verdict::kUntested, written.error().message,
              kRepeatTest};
    }
  }
  return passed;
}

}  // namespace

bool TakeoverTrial::RunFirstTerm(config::Environment term) {
  const auto stop = [&](const Error& error) {
    report_.Add({"fence", Verdict::kFail, error.message, kRepeatTest});
    GiveUp("the first term did not work", kRepeatTest);
    return false;
  };
  if (const auto begun = Begin(&term); !begun) return stop(begun.error());
  auto writes = store_.Inspect(term, &report_);
  if (!writes) return stop(writes.error());
  writes_ = *std::move(writes);
  while (old_sessions_.size() <= kTrialConnections) {
    auto session = ConnectAndWrite(term);
    if (!session) {
      // A connection limit refuses the login, and a full pool lets it wait.
      const ErrorCode code = session.error().code;
      const bool full =
          code == ErrorCode::kThrottled || code == ErrorCode::kDeadlineExceeded;
      if (full && !old_sessions_.empty()) break;
      return stop(session.error());
    }
    old_sessions_.push_back(*std::move(session));
  }
  // Under a connection limit, the program needs the room for its pool.
  if (program_.has_command() && old_sessions_.size() <= kTrialConnections) {
    old_sessions_.resize(1);
  }
  // The next term needs a connection to begin.
  if (old_sessions_.size() > 1) old_sessions_.pop_back();
  old_term_ = std::move(term);
  return true;
}

void TakeoverTrial::RunSecondTerm(config::Environment term) {
  const auto same = [&](const char* name) {
    return config::Variable(term, name) == config::Variable(old_term_, name);
  };
  if (same("TENURE_GENERATION") || !same("TENURE_LEASE")) {
    return GiveUp("the second term does not follow the first",
                  "Test one lease or slot, with --direct --lease NAME");
  }
  // The database still has the old term, but the sidecar does not. So only the
  // database can make the program's next run differ from this one.
  program_.RunBeforeTakeover(old_term_);
  if (const auto alive = PrepareOldSessions(); !alive) {
    return GiveUp(
        "a connection failed before the takeover: " + alive.error().message,
        "Repeat the test while no other job waits, and between a schedule's "
        "firings");
  }
  if (const auto begun = Begin(&term); !begun) {
    report_.Add(
        {"takeover", Verdict::kFail, begun.error().message, kRepeatTest});
    return GiveUp("the second term did not begin", kRepeatTest);
  }
  report_.Pass("takeover", "the next term began despite an open transaction");
  TryOldSessions();
  TryOldLogins();
  program_.RunAfterTakeover(old_term_, term);
  // A server that is down refuses everybody.
  if (const auto session = ConnectAndWrite(term); !session) {
    GiveUp("the second term is refused too: " + session.error().message,
           kRepeatTest);
  }
}

void TakeoverTrial::GiveUp(const std::string& detail,
                           const std::string& remedy) {
  for (const char* name : {"takeover", kOldConnections, kOldLogin}) {
    report_.Add({name, Verdict::kUntested, detail, remedy});
  }
}

Result<void> TakeoverTrial::Begin(config::Environment* term) {
  return store_.Begin(config::Variable(*term, exec::kLeaseNamespaceVariable),
                      term);
}

Result<Session> TakeoverTrial::ConnectAndWrite(
    const config::Environment& term) {
  Result<Session> session = store_.Connect(term);
  if (!session) return session;
  const auto written = WriteAndRollBack(*session, writes_, kWriteLimit);
  if (!written) return std::unexpected(written.error());
  return session;
}

// A connection that a timeout has closed would look as if the fence had.
Result<void> TakeoverTrial::PrepareOldSessions() {
  for (const Session& session : old_sessions_) {
    if (auto ok = WriteAndRollBack(session, writes_, kWriteLimit); !ok)
      return ok;
  }
  return StartWriting(old_sessions_.back(), writes_, kWriteLimit);
}

void TakeoverTrial::TryOldSessions() {
  const std::string count = std::to_string(old_sessions_.size());
  const FenceCheck passed{kOldConnections, Verdict::kPass,
                          count + " of " + count + " were closed or refused",
                          ""};
  std::vector<std::future<FenceCheck>> tries;
  tries.reserve(old_sessions_.size());
  for (const Session& session : old_sessions_) {
    tries.push_back(
        std::async(TryStaleWrites, std::cref(session), writes_, passed));
  }
  for (auto& one : tries) report_.Add(one.get());
  old_sessions_.clear();
}

void TakeoverTrial::TryOldLogins() {
  const FenceCheck passed{kOldLogin, Verdict::kPass,
                          "new connections of the replaced term were refused",
                          ""};
  for (std::size_t i = 0; i < kTrialConnections; ++i) {
    const Result<Session> session = store_.Connect(old_term_);
    if (session) {
      report_.Add(TryStaleWrites(*session, writes_, passed));
    } else if (session.error().code == ErrorCode::kUnauthenticated) {
      report_.Add(passed);
    } else {
      report_.Add({kOldLogin, Verdict::kUntested, session.error().message,
                   kRepeatTest});
    }
  }
}

}  // namespace tenure::fence
