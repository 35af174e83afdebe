#include "sidecar/exec/probe/probe_check.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "sidecar/exec/probe/grpc_health.h"
#include "sidecar/exec/probe/probe_verdict.h"
#include "sidecar/support/base/error.h"

namespace tenure::probe {
namespace {

// Calls a wrapped probe at chosen times after the command's start.
struct ProbeTrial {
  bool At(int second, bool healthy) {
    const auto run = [&](const ProbeCheck& check) {
      ran += check.command.front();
      return healthy;
    };
    return ProbePasses(probe, std::chrono::seconds(second), run, &history);
  }

  WrappedProbe probe;
  ProbeHistory history;
  std::string ran;
};

ProbeTrial SlowStarter(bool readiness) {
  ProbeTrial trial;
  trial.probe = {
      readiness,
      ParseProbeCheck({"exec=S", "delay=5", "period=2", "failures=30"}).value(),
      ParseProbeCheck({"exec=P", "delay=20", "failures=2"}).value()};
  return trial;
}

TEST(ProbePasses, LivenessHoldsUntilTheStartupAllowanceEnds) {
  ProbeTrial trial = SlowStarter(false);
  EXPECT_TRUE(trial.At(4, false));
  EXPECT_TRUE(trial.At(64, false));
  EXPECT_FALSE(trial.At(65, false));
  EXPECT_EQ(trial.ran, "SS");
}

TEST(ProbePasses, TheAllowanceEndsOnceTheStartupCheckPasses) {
  ProbeTrial trial = SlowStarter(false);
  EXPECT_TRUE(trial.At(6, true));
  EXPECT_TRUE(trial.At(19, false));
  EXPECT_FALSE(trial.At(20, false));
  EXPECT_EQ(trial.ran, "SP");
}

TEST(ProbePasses, ReadinessToleratesFailuresOnlyAfterASuccess) {
  ProbeTrial trial = SlowStarter(true);
  EXPECT_FALSE(trial.At(6, false));
  EXPECT_FALSE(trial.At(19, true));
  EXPECT_FALSE(trial.At(20, false));
  EXPECT_TRUE(trial.At(21, true));
  EXPECT_TRUE(trial.At(22, false));
  EXPECT_FALSE(trial.At(23, false));
  EXPECT_FALSE(trial.At(24, false));
  EXPECT_TRUE(trial.At(25, true));
}

TEST(ProbePasses, InATrialReadinessIgnoresDelaysButLivenessKeepsThem) {
  ProbeTrial trial = SlowStarter(true);
  trial.probe.trial = true;
  EXPECT_FALSE(trial.At(0, false));
  EXPECT_TRUE(trial.At(2, true));
  EXPECT_FALSE(trial.history.started_up);
}

TEST(ProbePasses, InATrialTheChecksOwnPeriodAppliesOnlyWhileItIsReady) {
  ProbeTrial trial = SlowStarter(true);
  trial.probe.trial = true;
  trial.history.started_up = 0;
  EXPECT_FALSE(trial.At(0, false));
  EXPECT_TRUE(trial.At(2, true));
  for (int second = 4; second < 22; second += 2)
    EXPECT_TRUE(trial.At(second, false)) << second;
  EXPECT_FALSE(trial.At(22, false));
  EXPECT_TRUE(trial.At(24, true));
  EXPECT_EQ(trial.ran, "PPPPP");
}

TEST(ProbePasses, TheLongestAllowanceDoesNotOverflow) {
  ProbeTrial trial;
  trial.probe.startup =
      ParseProbeCheck({"exec=S", "period=2147483647", "failures=2147483647"})
          .value();
  EXPECT_TRUE(trial.At(2147483647, false));
}

TEST(ProbeFailure, AProvenPodIsReadyUntilItsCheckHasPassedAndThenFailed) {
  using Phase = exec::CommandState::Phase;
  WrappedProbe probe = ParseTrialChecks(
                           "--readiness=exec=P\n--readiness=failures=1\n"
                           "--readiness=period=1")
                           .value();
  ProbeHistory history;
  auto gate = exec::ReadinessGate::kProven;
  const auto ready = [&](Phase phase, bool passes) {
    return ProbeFailure(
               probe, {phase, Duration{0}, gate},
               [=](const ProbeCheck&) { return passes; }, &history)
        .empty();
  };
  EXPECT_TRUE(ready(Phase::kRunning, false) && ready(Phase::kEnded, false));
  EXPECT_TRUE(ready(Phase::kRunning, true) && ready(Phase::kEnded, false));
  EXPECT_FALSE(ready(Phase::kStopping, false) || ready(Phase::kEnded, false));
  history = {};
  probe.routes = true;
  EXPECT_FALSE(ready(Phase::kWaiting, true) || ready(Phase::kRunning, false));
  probe.routes = false;
  gate = exec::ReadinessGate::kOpen;
  EXPECT_FALSE(ready(Phase::kRunning, false) || ready(Phase::kEnded, true));
}

TEST(ParseTrialChecks, KeepsAnyWordOfEitherCommand) {
  std::mt19937 random(25);
  for (int round = 0; round < 200; ++round) {
    std::vector<std::string> commands[2];
    std::string text;
    for (std::size_t i = 0; i < 6; ++i) {
      std::string& word = commands[i % 2].emplace_back();
      text += i % 2 == 0 ? "--startup=exec=" : "--readiness=exec=";
      for (auto n = random() % 8; n > 0; --n) {
        word += "=-: \n\"[,a\xff"[random() % 10];
        text += word.back() == '\n' ? "\n " : word.substr(word.size() - 1);
      }
      text += '\n';
    }
    const WrappedProbe probe = ParseTrialChecks(text).value();
    EXPECT_EQ(probe.startup.value().command, commands[0]) << round;
    EXPECT_EQ(probe.own.value().command, commands[1]) << round;
  }
  EXPECT_EQ(ParseTrialChecks("--startup=exec=a\nb").value().startup->command,
            std::vector<std::string>{"a\nb"});
  EXPECT_FALSE(ParseTrialChecks("--startup=http=/"));
}

TEST(PreStopText, OnlySleepsIfItRunsNothingElse) {
  const std::string shell = "exec=/bin/bash\nexec=-c\nexec=";
  for (const std::string& text :
       {std::string("sleep=5"), std::string("exec=/bin/sleep\nexec=5"),
        shell + "sleep 5", shell + " /bin/sleep $DELAY;\n "}) {
    EXPECT_TRUE(OnlySleeps(ParsePreStop(text).value())) << text;
  }
  for (const std::string& text :
       {std::string("http=/drain\nport=80"), std::string("exec=/go-to-sleep"),
        shell + "sleep 5; touch /x", shell + "sleep 5\n touch /x",
        shell + "sleep $(drain)", shell + "sleep 5 > /drain",
        shell + "drain"}) {
    EXPECT_FALSE(OnlySleeps(ParsePreStop(text).value())) << text;
  }
}

TEST(ParseProbeCheck, KeepsAnyWordOfACommand) {
  std::mt19937 random(25);
  for (int round = 0; round < 200; ++round) {
    std::vector<std::string> command(1 + random() % 4);
    std::vector<std::string> words;
    for (std::string& word : command) {
      for (auto n = random() % 8; n > 0; --n) {
        word += "=-: \n\"[,a\xff"[random() % 10];
      }
      words.push_back("exec=" + word);
    }
    EXPECT_EQ(ParseProbeCheck(words).value().command, command) << round;
  }
}

TEST(GrpcHealthReader, ReadsAPaddedAndSplitMessageInPiecesOfAnySize) {
  using std::string_literals::operator""s;
  std::mt19937 random(25);
  for (int round = 0; round < 200; ++round) {
    const auto status = static_cast<char>(random() % 4);
    std::string bytes =
        "\0\0\0\4\0\0\0\0\0"s
        "\0\0\6\0\10\0\0\0\1\2\0\0\0xx"s
        "\0\0\4\0\0\0\0\0\1\0\2\10"s +
        status;
    GrpcHealthReader reader;
    std::string reply;
    std::optional<Result<void>> end;
    while (!bytes.empty()) {
      ASSERT_FALSE(end) << round;
      const std::size_t size = 1 + random() % 12;
      end = reader.Add(bytes.substr(0, size), &reply);
      bytes.erase(0, size);
    }
    EXPECT_TRUE(end && end->has_value() == (status == 1)) << round;
    EXPECT_EQ(reply, "\0\0\0\4\1\0\0\0\0"s);
  }
}

TEST(PreStopText, IsASleepOrAnActionWhoseWordsMayHaveSeveralLines) {
  EXPECT_EQ(std::get<std::chrono::seconds>(ParsePreStop("sleep=0").value()),
            std::chrono::seconds(0));
  const PreStop script =
      ParsePreStop("exec=sh\nexec=a\n exec=b\n   c\n \nexec=").value();
  EXPECT_EQ(std::get<ProbeCheck>(script).command,
            (std::vector<std::string>{"sh", "a\nexec=b\n  c\n", ""}));
  EXPECT_EQ(std::get<ProbeCheck>(ParsePreStop("port=80\nhttp=/a").value()).port,
            80);
  for (const char* text : {"sleep=-1", " exec=a", "http=/", "\n"})
    EXPECT_FALSE(ParsePreStop(text)) << text;
}

}  // namespace
}  // namespace tenure::probe
