// `tenure runs`: the recorded runs of a lease, or of the keys of a group.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <expected>
#include <iterator>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/authority/run_id.h"
#include "sidecar/base/deadline.h"
#include "sidecar/base/error.h"
#include "sidecar/base/exit_code.h"
#include "sidecar/base/rfc3339.h"
#include "sidecar/base/text.h"
#include "sidecar/cli/desk.h"
#include "sidecar/cli/group_listing.h"
#include "sidecar/cli/key_run_store.h"
#include "sidecar/cli/lock_list.h"
#include "sidecar/cli/output_format.h"
#include "sidecar/cli/sidecar_answer.h"
#include "sidecar/cli/verbs.h"
#include "sidecar/config/sidecar_address.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/group/key_runs.h"
#include "sidecar/group/options.h"
#include "sidecar/kube/lease_client.h"
#include "sidecar/os/clock.h"
#include "sidecar/os/pause.h"
#include "sidecar/status/lease_status.h"

namespace tenure::cli {
namespace {

std::vector<config::FlagSpec> RunsFlags() {
  std::vector<config::FlagSpec> flags = config::QuestionFlags();
  flags.push_back({"group", 0, "NAME",
                   "The runs by key of this group, in place of a lease's runs.",
                   "none"});
  flags.push_back(
      {"lock", 0, "KEY", "With --group: only this key.", "all keys"});
  std::ranges::move(DeskFlags(), std::back_inserter(flags));
  flags.push_back(OutputFormatFlag());
  return flags;
}

std::string Outcome(const FinishedRun& run) {
  return run.code == 0 ? "done" : "failed with " + std::to_string(run.code);
}

struct ListedRun {
  FinishedRun run;
  std::string key;  // empty: a lease's run
};

std::vector<ListedRun> Listed(const RunLog& log) {
  std::vector<ListedRun> runs;
  for (const FinishedRun& run : KnownRuns(log)) runs.push_back({run, ""});
  return runs;
}

std::vector<ListedRun> Listed(const group::KeyRuns& stored) {
  std::vector<ListedRun> runs;
  for (const group::KeyRun& run : stored) {
    runs.push_back({{run.id, FormatMicroTime(run.ended),
                     std::string(PodOf(run.holder)), run.code},
                    run.key});
  }
  return runs;
}

// REQUIRES: there is a run.
std::string Table(const std::vector<ListedRun>& runs) {
  const bool by_key = !runs.front().key.empty();
  std::vector<std::vector<std::string>> rows{
      {"RUN", "ENDED", "OUTCOME", "POD"}};
  if (by_key) rows.back().emplace_back("KEY");
  for (const auto& [run, key] : runs) {
    // Without the fraction of a second.
    rows.push_back({run.id, run.ended.substr(0, run.ended.find('.')) + "Z",
                    Outcome(run), run.pod});
    for (std::string& cell : rows.back()) cell = OneLine(cell, cell.size());
    if (by_key) rows.back().push_back(KeyText(key));
  }
  return TableText(rows);
}

// In ASCII, because a key may have any character.
std::string RunsJson(const std::vector<ListedRun>& runs) {
  using Json = nlohmann::ordered_json;
  Json list = Json::array();
  for (const auto& [run, key] : runs) {
    list.push_back({{"id", run.id},
                    {"ended", run.ended},
                    {"exitCode", run.code},
                    {"pod", run.pod}});
    if (!key.empty()) list.back()["key"] = key;
  }
  return Json{{"runs", list}}.dump(-1, ' ', /*ensure_ascii=*/true,
                                   Json::error_handler_t::replace) +
         "\n";
}

int Print(const std::vector<ListedRun>& runs, OutputFormat format) {
  if (format == OutputFormat::kText && runs.empty()) {
    std::fputs("no run is recorded\n", stderr);
    return kExitOk;
  }
  std::fputs(
      (format == OutputFormat::kText ? Table(runs)
                                     : DocumentText(RunsJson(runs), format))
          .c_str(),
      stdout);
  return kExitOk;
}

// A holder learns of a change with its next renewal. Until then `exec --once`
// in its pod would still skip the run.
void WaitUntilTheHolderKnows(const LeaseRecord& before, Desk* desk,
                             Duration limit) {
  if (!WrittenByHolder(before)) return;
  const Deadline end{os::ReadClocks().instant, limit};
  while (!end.Passed(os::ReadClocks().instant)) {
    os::Pause(std::chrono::milliseconds(250));
    const Result<kube::NamedLease> now = desk->Read();
    if (now && now->record.write != before.write) return;
  }
  config::PrintProblem(
      "the run is forgotten, but " + OneLine(PodOf(before.holder), 253) +
      " skips it until its next renewal; --rerun runs it at once");
}

int Forget(const std::string& id, Desk* desk, Duration limit) {
  LeaseRecord before;
  const Result<void> done = desk->Annotate(
      kRunsAnnotation,
      [&](const LeaseRecord& record) -> Result<std::optional<std::string>> {
        before = record;
        const RunLog left = WithoutRun(id, record.runs);
        if (left == record.runs) {
          return config::Usage("run " + id + " is not recorded");
        }
        if (left.empty()) return std::nullopt;
        return Joined(left, "\n");
      });
  if (done) WaitUntilTheHolderKnows(before, desk, limit);
  return done
             ? kExitOk
             : config::Refuse(done.error().message, CodeForError(done.error()));
}

// Of the sidecar's lease, or of one on the API server.
Result<RunLog> Recorded(const config::ParsedFlags& flags,
                        const config::Environment& environment) {
  const Result<config::Question> question =
      config::ReadQuestion(flags, environment);
  if (!question) return std::unexpected(question.error());
  const Result<SidecarAnswer> answer = AskSidecar(
      question->address, "/v1/status" + question->query, question->limit);
  if (!answer) {
    return Fail(
        answer.error().code,
        answer.error().message + "; or ask the API server with " +
            (flags.given.contains("lease") ? "--namespace"
                                           : "--lease and --namespace"));
  }
  const Result<status::LeaseStatus> lease = answer->summary.OneLease();
  if (!lease) return std::unexpected(lease.error());
  return lease->runs;
}

struct KeyChoice {
  std::string group;  // empty: the runs of a lease
  std::string key;    // empty: all keys
};

Result<KeyChoice> ReadKeyChoice(const config::ParsedFlags& flags) {
  const Result<std::string> name = ReadGroupFlag(flags);
  if (!name) return std::unexpected(name.error());
  if (!name->empty() && flags.given.contains("lease")) {
    return config::Usage("expected --lease or --group, found both");
  }
  if (!flags.given.contains("lock")) return KeyChoice{*name, ""};
  if (name->empty())
    return config::Usage("--lock: name its group with --group");
  const std::vector<std::string>& keys = flags.given.at("lock");
  if (keys.size() > 1 || keys.front().empty() ||
      keys.front().size() > group::kMaxKeyBytes) {
    return config::Usage("--lock: expected one key of 1 to 512 bytes");
  }
  return KeyChoice{*name, keys.front()};
}

int RunByKey(const KeyChoice& choice, const std::vector<std::string>& words,
             OutputFormat format, Desk* desk) {
  KeyRunStore store(desk->name_space(), choice.group, &desk->leases().api());
  if (words.empty()) {
    const Result<group::KeyRuns> runs = store.List(choice.key);
    if (runs) return Print(Listed(*runs), format);
    return config::Refuse(runs.error().message, CodeForError(runs.error()));
  }
  const Result<void> done = store.Forget(choice.key, words.back());
  if (done) return kExitOk;
  return config::Refuse(done.error().message, CodeForError(done.error()));
}

}  // namespace

int RunRuns(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, RunsFlags(), &RunsHelp, 2);
  if (!flags) return flags.error();
  const std::vector<std::string>& words = flags->positionals;
  if (!words.empty() && (words.front() != "forget" || words.size() != 2)) {
    return config::Refuse(
        "expected nothing or `forget ID`, found \"" + words.front() +
            (words.front() == "forget" ? "\" without an id" : "\""),
        kExitUsage);
  }
  const Result<OutputFormat> format = ReadOutputFormat(*flags);
  if (!format) return config::Refuse(format.error().message, kExitUsage);
  const Result<Duration> limit = config::Timeout(*flags, "5s");
  if (!limit) return config::Refuse(limit.error().message, kExitUsage);
  const Result<KeyChoice> choice = ReadKeyChoice(*flags);
  if (!choice) return config::Refuse(choice.error().message, kExitUsage);
  const bool from_desk =
      !words.empty() ||
      std::ranges::any_of(
          std::array{"group", "namespace", "kubeconfig", "context"},
          [&flags](const char* name) { return flags->given.contains(name); });
  if (!from_desk) {
    const Result<RunLog> runs = Recorded(*flags, call.environment);
    if (runs) return Print(Listed(*runs), *format);
    // Without a sidecar, a lease that is named is looked up on the API server.
    const int code = CodeForError(runs.error());
    if (code != kExitUnreachable || !flags->given.contains("lease")) {
      return config::Refuse(runs.error().message, code);
    }
  }
  Result<Desk> desk = Desk::Open(*flags, call.environment, *limit);
  if (!desk) {
    return config::Refuse(desk.error().message,
                          config::CodeForSettings(*flags));
  }
  if (!choice->group.empty()) return RunByKey(*choice, words, *format, &*desk);
  if (!words.empty()) return Forget(words.back(), &*desk, *limit);
  const Result<kube::NamedLease> lease = desk->Read();
  if (lease) return Print(Listed(lease->record.runs), *format);
  return config::Refuse(lease.error().message, CodeForError(lease.error()));
}

config::VerbHelp RunsHelp() {
  return config::HelpText(
      "runs [FLAGS] [forget ID]",
      "Lists the last 16 runs of `tenure exec --once` that the Lease records:\n"
      "what the sidecar knows, or with --namespace, --kubeconfig or --context\n"
      "what the API server says, also while no pod runs. `forget ID` takes "
      "one\n"
      "out on the API server, so that it can run again.\n"
      "\n"
      "With --group, it lists or forgets the group's runs by key, always on "
      "the\n"
      "API server. `forget` needs --lock if several keys have a run of that "
      "id.\n"
      "\n"
      "Exits with 0; 64 for wrong usage, or a run that is not recorded; 69 if\n"
      "nobody answers; 77 if the API server forbids it, 78 if there is no way\n"
      "to reach one.\n",
      RunsFlags(),
      "  tenure runs -n billing --lease billing\n"
      "  tenure runs -n billing --lease billing forget billing:2026-11-29\n"
      "  tenure runs -n billing --group shop --lock export forget "
      "2026-11-29\n");
}

}  // namespace tenure::cli
