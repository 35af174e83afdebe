#include "sidecar/cli/verbs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/config/load_settings.h"

namespace tenure::cli {
namespace {

using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

struct Ran {
  int code = 0;
  std::string out;
  std::string err;
};

Ran RunTenure(const std::vector<std::string>& arguments,
              const config::Environment& environment = {}) {
  testing::internal::CaptureStdout();
  testing::internal::CaptureStderr();
  Ran ran;
  ran.code = RunCommandLine(arguments, environment);
  ran.out = testing::internal::GetCapturedStdout();
  ran.err = testing::internal::GetCapturedStderr();
  return ran;
}

TEST(Verbs, LongHelpOpensWithAnExampleAndTheCommonFlags) {
  for (const char* verb : {"run", "exec"}) {
    const std::string help = RunTenure({verb, "--help"}).out;
    const std::string opening = help.substr(0, help.find("\n  -"));
    EXPECT_THAT(opening,
                AllOf(HasSubstr("\nExample:\n"), EndsWith("\nCommon flags:")));
    EXPECT_LT(std::ranges::count(opening, '\n'), 20) << opening;
  }
}

TEST(Verbs, HelpOfEachIsCompleteAndHasAnExample) {
  for (const Verb& verb : Verbs()) {
    if (verb.help == nullptr) continue;  // tenure-lab has it
    const Ran ran = RunTenure({verb.name, "--help"});
    EXPECT_EQ(ran.code, 0);
    EXPECT_THAT(ran.err, IsEmpty());
    EXPECT_THAT(ran.out,
                AllOf(StartsWith("usage: tenure " + std::string(verb.name)),
                      HasSubstr("Example"),
                      HasSubstr("  tenure " + std::string(verb.name))))
        << verb.name;
    EXPECT_EQ(RunTenure({"help", verb.name}).out, ran.out);
    std::istringstream lines(ran.out);
    for (std::string line; std::getline(lines, line);) {
      EXPECT_LE(line.size(), 80U) << line;
    }
  }
}

TEST(Verbs, TheListIsOnStdoutOnlyIfAskedFor) {
  const Ran asked = RunTenure({"--help"});
  EXPECT_EQ(asked.code, 0);
  const Ran wrong = RunTenure({});
  EXPECT_EQ(wrong.code, 64);
  EXPECT_THAT(wrong.out, IsEmpty());
  EXPECT_EQ(asked.out, wrong.err);
}

TEST(Verbs, OnlyTheFullListHasThoseThatPodsCall) {
  const Ran usual = RunTenure({"help"});
  for (const Verb& verb : Verbs()) {
    const std::string name = verb.name;
    EXPECT_EQ(usual.out.contains(verb.summary),
              name != "probe" && name != "install")
        << name;
  }
}

TEST(Verbs, TheFullListNamesEachUnderItsTask) {
  const Ran asked = RunTenure({"help", "--all"});
  for (const Verb& verb : Verbs()) {
    EXPECT_THAT(asked.out, HasSubstr(verb.name));
    EXPECT_THAT(asked.out, HasSubstr(verb.summary));
    const std::string heading = "\n" + std::string(verb.task) + ":\n";
    EXPECT_LT(asked.out.rfind(heading), asked.out.find(verb.summary));
    EXPECT_EQ(asked.out.find(heading), asked.out.rfind(heading));
  }
}

TEST(Verbs, AnUnknownVerbExits64InOneLine) {
  for (const auto& [arguments, line] :
       std::vector<std::pair<std::vector<std::string>, std::string>>{
           {{"rnu"}, "unknown subcommand \"rnu\"; did you mean run?"},
           {{"lock"}, "unknown subcommand \"lock\"; did you mean exec --lock?"},
           {{"xyzzy"},
            "unknown subcommand \"xyzzy\"; `tenure help` lists them"},
           {{"help", "xyzzy"},
            "unknown subcommand \"xyzzy\"; `tenure help` lists them"},
           {{"--verbose", "run"},
            "\"--verbose\" must follow a subcommand; `tenure help` lists "
            "them"}}) {
    const Ran ran = RunTenure(arguments);
    EXPECT_EQ(ran.code, 64);
    EXPECT_THAT(ran.out, IsEmpty());
    EXPECT_EQ(ran.err, "tenure: " + line + "\n");
  }
}

TEST(Verbs, ACommandWithoutItsMarkIsToldWhereTheMarkStands) {
  for (const std::vector<std::string>& arguments :
       std::vector<std::vector<std::string>>{
           {"exec", "/app/bill"},
           {"exec", "/app/bill", "--date", "x"},
           {"exec", "/app/bill", "--help"},
           {"exec", "--lease", "a", "-t", "1s", "/app/bill", "--lease"},
           {"exec", "/app/bill", "--", "x"}}) {
    const Ran ran = RunTenure(arguments);
    EXPECT_EQ(ran.code, 64);
    EXPECT_EQ(ran.err,
              "tenure: put -- before the command: tenure exec [FLAGS] -- "
              "/app/bill ...\n");
  }
  EXPECT_EQ(RunTenure({"exec", "--leese", "a"}).err,
            "tenure: unknown flag --leese; did you mean --lease?\n");
  EXPECT_EQ(
      RunTenure({"inject", "-f", "a.yaml"}).err,
      "tenure: unknown flag -f; usage: tenure inject [FLAGS] [FILE...]\n");
}

TEST(Verbs, AnArgumentTooManyIsToldWithTheUsage) {
  EXPECT_EQ(RunTenure({"run", "extra"}).err,
            "tenure: unexpected argument \"extra\"; usage: tenure run "
            "[FLAGS]\n");
}

TEST(Verbs, WrongUsageExits64InOneLine) {
  for (const std::vector<std::string>& arguments :
       std::vector<std::vector<std::string>>{
           {"run", "stray"},
           {"run", "--bogus"},
           {"run", "--lease"},
           {"probe"},
           {"probe", "healthy"},
           {"probe", "ready", "live"},
           {"status", "--output", "xml"},
           {"status", "--timeout", "5"},
           {"status", "--status-port", "x"},
           {"status", "--lease", "Not_Valid"},
           {"version", "-o", "xml"},
           {"wait"},
           {"wait", "--for=uncertain"},
           {"wait", "--for=held", "--timeout", "soon"},
           {"release", "--generation", "0"},
           {"runs", "forget"},
           {"runs", "list"},
           {"release", "--timeout", "x"},
           {"install"},
           {"install", ""},
           {"install", "a", "b"},
           {"help", "run", "dev"}}) {
    const Ran ran = RunTenure(arguments);
    EXPECT_EQ(ran.code, 64) << arguments.back();
    EXPECT_THAT(ran.out, IsEmpty());
    EXPECT_THAT(ran.err, StartsWith("tenure: "));
    EXPECT_EQ(std::count(ran.err.begin(), ran.err.end(), '\n'), 1) << ran.err;
  }
}

TEST(Verbs, AWrongConfigurationIsToldWithEveryProblem) {
  const Ran ran = RunTenure(
      {"run", "--lease", "A", "--slots", "x"},
      {{"TENURE_PRESET", "quick"}, {"XDG_RUNTIME_DIR", "/run/user/1"}});
  EXPECT_EQ(ran.code, 64) << "a flag is wrong";
  EXPECT_EQ(RunTenure({"run"}, {{"TENURE_PRESET", "quick"}}).code, 78);
  EXPECT_EQ(ran.err,
            "tenure: TENURE_PRESET: expected fast, default or patient, found "
            "\"quick\"\n"
            "tenure: --lease: expected a name Kubernetes allows for a Lease, "
            "found \"A\": it has upper-case letters; use \"a\"\n"
            "tenure: --slots: expected a whole number from 0 to 64, found "
            "\"x\"\n");
}

TEST(Verbs, AMisspeltChoiceIsToldWithTheOneMeant) {
  EXPECT_EQ(RunTenure({"run", "--embedded", "--preset", "fasst"},
                      {{"XDG_RUNTIME_DIR", "/run/user/1"}})
                .err,
            "tenure: --preset: expected fast, default or patient, found "
            "\"fasst\"; did you mean fast?\n");
}

TEST(Verbs, AnXdgRuntimeDirThatIsTooLongIsNotCalledUnset) {
  for (const char* verb : {"status", "release"}) {
    const Ran ran =
        RunTenure({verb}, {{"XDG_RUNTIME_DIR", "/" + std::string(120, 'x')}});
    EXPECT_EQ(ran.code, 64);
    EXPECT_THAT(ran.err,
                AllOf(HasSubstr("at most 107 bytes"), HasSubstr("socket")));
  }
}

TEST(Verbs, PrintConfigStartsNothing) {
  const Ran ran = RunTenure({"run", "--embedded", "--print-config"},
                            {{"XDG_RUNTIME_DIR", "/run/user/1"}});
  EXPECT_EQ(ran.code, 0);
  EXPECT_THAT(ran.out, HasSubstr("embedded: true  # --embedded\n"));
  EXPECT_THAT(ran.out,
              HasSubstr("statusSocket: /run/user/1/tenure/tenure.sock"));
}

TEST(Verbs, VersionIsForPeopleAndPrograms) {
  EXPECT_THAT(RunTenure({"version"}).out, StartsWith("tenure "));
  EXPECT_EQ(RunTenure({"--version"}).out, RunTenure({"version"}).out);
  EXPECT_THAT(RunTenure({"version", "-o", "json"}).out,
              StartsWith("{\"version\":"));
}

TEST(Verbs, AnUnreachableSidecarExits69) {
  const config::Environment nowhere{{"TENURE_SOCKET", "/nonexistent/t.sock"}};
  for (const char* verb : {"status", "generation"}) {
    const Ran ran = RunTenure({verb}, nowhere);
    EXPECT_EQ(ran.code, 69);
    EXPECT_THAT(ran.err, HasSubstr("/nonexistent/t.sock"));
  }
}

}  // namespace
}  // namespace tenure::cli
