// `tenure runs`: the overview of all jobs, the recorded runs of a lease, or the
// runs by key and the scheduled jobs of a group.
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <expected>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/admin/admin_client.h"
#include "sidecar/admin/group_listing.h"
#include "sidecar/admin/runs/job_commands.h"
#include "sidecar/admin/runs/job_list.h"
#include "sidecar/admin/runs/job_store.h"
#include "sidecar/admin/runs/job_summary.h"
#include "sidecar/admin/runs/key_run_store.h"
#include "sidecar/admin/runs/namespace_jobs.h"
#include "sidecar/admin/runs/overview.h"
#include "sidecar/admin/runs/overview_text.h"
#include "sidecar/admin/runs/run_list.h"
#include "sidecar/cli/verbs.h"
#include "sidecar/config/output_format.h"
#include "sidecar/config/sidecar_address.h"
#include "sidecar/config/sidecar_answer.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/core/authority/run_id.h"
#include "sidecar/core/group/job_record.h"
#include "sidecar/core/group/options.h"
#include "sidecar/core/status/attempts.h"
#include "sidecar/core/status/lease_status.h"
#include "sidecar/daemon/terminal.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/kubernetes/kube/lease_client.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/pause.h"

namespace tenure::cli {
namespace {

constexpr int kExitOverdue = 1;
constexpr std::size_t kResultsOfEachJob = 3;  // in a list of several

std::vector<config::FlagSpec> RunsFlags() {
  std::vector<config::FlagSpec> flags = config::QuestionFlags();
  flags.push_back(
      {"all-namespaces", 'A', "", "Every job of all namespaces.", "false"});
  flags.push_back({"group", 0, "NAME",
                   "The runs by key and the scheduled jobs of this group, in "
                   "place of a lease's runs.",
                   "none"});
  flags.push_back(
      {"lock", 0, "KEY", "With --group: only this key.", "all keys"});
  flags.push_back(
      {"expect-within", 0, "DURATION",
       "Exit with 1 unless a run succeeded this recently, such as 25h.",
       "none"});
  flags.push_back(
      {"check", 0, "",
       "Exit with 1 if a job needs attention, or if there is none. --lease, "
       "--group and --lock only narrow the jobs that are checked.",
       ""});
  std::ranges::move(admin::ClusterFlags(), std::back_inserter(flags));
  flags.push_back(admin::EmbeddedFlag());
  flags.push_back(config::OutputFormatFlag());
  return flags;
}

// How to print a list, and what to expect of it.
struct Request {
  config::OutputFormat format = config::OutputFormat::kText;
  std::optional<Duration> within;
  bool check = false;
};

bool NamesCluster(const config::ParsedFlags& flags) {
  return config::FlagIsOn(flags, "all-namespaces") ||
         config::FlagIsOn(flags, "embedded") ||
         std::ranges::any_of(admin::ClusterFlags(),
                             [&](const config::FlagSpec& flag) {
                               return flags.given.contains(flag.name);
                             });
}

bool NamesNoJob(const config::ParsedFlags& flags) {
  return flags.positionals.empty() &&
         std::ranges::none_of(
             std::array{"lease", "group", "lock", "expect-within"},
             [&](const char* name) { return flags.given.contains(name); });
}

Result<Request> ReadRequest(const config::ParsedFlags& flags) {
  const Result<config::OutputFormat> format = config::ReadOutputFormat(flags);
  if (!format) return std::unexpected(format.error());
  const bool check = config::FlagIsOn(flags, "check");
  if (config::FlagIsOn(flags, "all-namespaces") && !NamesNoJob(flags)) {
    return config::Usage(
        "--all-namespaces lists every job; with --lease, --group, --lock, "
        "--expect-within or a command, use --namespace");
  }
  if (check && !flags.given.contains("group") &&
      !flags.given.contains("lease") &&
      !(NamesCluster(flags) && NamesNoJob(flags))) {
    return config::Usage(
        "--check: name the jobs with --group or --lease, or give -A or -n "
        "alone");
  }
  if (check &&
      (flags.given.contains("expect-within") || !flags.positionals.empty())) {
    return config::Usage("--check: expected no --expect-within and no command");
  }
  if (!flags.given.contains("expect-within"))
    return Request{*format, {}, check};
  const Result<Duration> within =
      ParseDuration(flags.given.at("expect-within").back());
  if (!within)
    return config::Usage("--expect-within: " + within.error().message);
  if (*within == Duration{0}) {
    return config::Usage(
        "--expect-within: expected a duration such as 25h, found 0");
  }
  if (!flags.positionals.empty()) {
    return config::Usage("expected --expect-within or `" +
                         flags.positionals.front() + "`, found both");
  }
  // Any job's success would hide that another one is overdue.
  if (flags.given.contains("group") && !flags.given.contains("lock")) {
    return config::Usage("--expect-within: name the job's key with --lock");
  }
  return Request{*format, *within};
}

std::string AllTables(const admin::RunHistory& list) {
  const std::string runs = admin::RunTables(list);
  const std::string jobs =
      admin::JobTables(list.jobs, list.jobs.size() == 1 ? group::kMaxJobResults
                                                        : kResultsOfEachJob);
  return jobs + (jobs.empty() || runs.empty() ? "" : "\n") + runs;
}

int Print(const admin::RunHistory& list, const Request& request,
          const std::string& source) {
  const std::string text =
      request.format == config::OutputFormat::kText
          ? AllTables(list)
          : config::DocumentText(admin::RunsJson(list), request.format);
  std::fputs(text.c_str(), stdout);
  std::fflush(stdout);
  for (const admin::ListedJob& job : list.jobs) {
    for (const std::string& note : admin::JobNotes(job))
      config::PrintProblem(note);
  }
  if (!request.within) {
    if (list.earlier_success && list.runs.empty()) {
      config::PrintProblem("the last success of this key ended at " +
                           FormatSecondsTime(*list.earlier_success) +
                           "; its id and pod are no longer listed");
    } else if (text.empty()) {
      std::fputs(("no run is recorded in " + source + "\n").c_str(), stderr);
    }
    return kExitOk;
  }
  const std::string why =
      admin::WhyOverdue(list, *request.within, os::ReadClocks().wall);
  return why.empty() ? kExitOk : config::Refuse(why, kExitOverdue);
}

// A holder learns of a change with its next renewal. Until then `exec --once`
// in its pod would still skip the run.
void WaitUntilTheHolderKnows(const LeaseRecord& before,
                             admin::AdminClient* client, Duration limit) {
  if (!WrittenByHolder(before)) return;
  const Deadline end{os::ReadClocks().instant, limit};
  while (!end.Passed(os::ReadClocks().instant)) {
    os::Pause(std::chrono::milliseconds(250));
    const Result<kube::NamedLease> now = client->ReadLease();
    if (now && now->record.write != before.write) return;
  }
  config::PrintProblem(
      "the run is forgotten, but " + OneLine(PodOf(before.holder), 253) +
      " skips it until its next renewal; --rerun runs it at once");
}

using Annotation = Result<std::optional<std::string>>;

Annotation UnlessEmpty(std::string text) {
  if (text.empty()) return std::nullopt;
  return text;
}

status::Attempts AttemptsWithout(const std::string& id,
                                 const LeaseRecord& record) {
  status::Attempts left = status::ReadAttempts(record.attempts);
  std::erase_if(left, [&id](const auto& one) { return one.id == id; });
  return left;
}

int Forget(const std::string& id, admin::AdminClient* client, Duration limit) {
  LeaseRecord before;
  bool recorded = false;
  bool attempted = false;
  Result<void> done = client->Annotate(
      kRunsAnnotation, [&](const LeaseRecord& record) -> Annotation {
        before = record;
        const RunLog left = WithoutRun(id, record.runs);
        recorded = left != record.runs;
        attempted = AttemptsWithout(id, record) !=
                    status::ReadAttempts(record.attempts);
        if (!recorded) return config::Usage("run " + id + " is not recorded");
        return UnlessEmpty(Joined(left, "\n"));
      });
  if (attempted && (done || !recorded)) {
    done = client->Annotate(
        status::kAttemptsAnnotation, [&id](const LeaseRecord& record) {
          return UnlessEmpty(status::AttemptsText(AttemptsWithout(id, record)));
        });
  }
  if (done && recorded) WaitUntilTheHolderKnows(before, client, limit);
  return done ? kExitOk
              : config::Refuse(done.error().message,
                               admin::CodeForError(done.error()));
}

// Of the sidecar's lease, or of one on the API server.
Result<admin::RunHistory> Recorded(const config::ParsedFlags& flags,
                                   const config::Environment& environment) {
  const Result<config::Question> question =
      config::ReadQuestion(flags, environment);
  if (!question) return std::unexpected(question.error());
  const Result<config::SidecarAnswer> answer = config::AskSidecar(
      question->address, "/v1/status" + question->query, question->limit);
  if (!answer) {
    return Fail(answer.error().code,
                answer.error().message + "; or ask the API server with " +
                    (flags.given.contains("lease")
                         ? "--namespace"
                         : "--lease and --namespace, or -A for every job"));
  }
  const Result<status::LeaseStatus> lease = answer->summary.OneLease();
  if (!lease) return std::unexpected(lease.error());
  return admin::ListRuns(*lease);
}

Result<admin::JobChoice> ReadKeyChoice(const config::ParsedFlags& flags) {
  const Result<std::string> name = admin::ReadGroupFlag(flags);
  if (!name) return std::unexpected(name.error());
  if (!name->empty() && flags.given.contains("lease")) {
    return config::Usage("expected --lease or --group, found both");
  }
  if (!flags.given.contains("lock")) return admin::JobChoice{"", *name, ""};
  if (name->empty())
    return config::Usage("--lock: name its group with --group");
  const std::vector<std::string>& keys = flags.given.at("lock");
  if (keys.size() > 1 || keys.front().empty() ||
      keys.front().size() > group::kMaxKeyBytes) {
    return config::Usage("--lock: expected one key of 1 to 512 bytes");
  }
  return admin::JobChoice{"", *name, keys.front()};
}

// Follows "no run is recorded in".
std::string GroupText(const admin::JobChoice& choice,
                      admin::AdminClient* client) {
  std::string text = "group " + client->name_space() + "/" + choice.group;
  for (const char* label : {kube::kGroupLabel, kube::kRunsLabel}) {
    const auto found = admin::ListGroups(label, client->name_space(),
                                         choice.group, &client->api());
    if (found && found->empty()) continue;
    if (choice.key.empty()) return text;
    return text +
           " for that exact key; --lock takes no pattern or GROUP/ prefix, so "
           "omit it to list all keys";
  }
  return text +
         ", and there is no such group; `tenure locks -A` lists the groups of "
         "all namespaces";
}

int ListByKey(const admin::JobChoice& choice, const Request& request,
              admin::AdminClient* client) {
  const std::string& name_space = client->name_space();
  Result<admin::RunHistory> list =
      admin::KeyRunStore(name_space, choice.group, &client->api())
          .List(choice.key, os::ReadClocks().wall);
  if (!list) {
    return config::Refuse(list.error().message,
                          admin::CodeForError(list.error()));
  }
  Result<std::vector<admin::ListedJob>> jobs =
      admin::JobStore(name_space, choice.group, &client->api())
          .List(choice.key);
  if (!jobs) {
    return config::Refuse(jobs.error().message,
                          admin::CodeForError(jobs.error()));
  }
  list->jobs = *std::move(jobs);
  const bool nothing = list->runs.empty() && list->jobs.empty();
  return Print(*list, request, nothing ? GroupText(choice, client) : "");
}

int ListOfLease(const Request& request, admin::AdminClient* client) {
  const Result<kube::NamedLease> lease = client->ReadLease();
  if (lease) {
    return Print(admin::ListRuns(lease->record, os::ReadClocks().wall), request,
                 "lease " + lease->name_space + "/" + lease->name);
  }
  // A job that never started has created no Lease.
  if (request.within && lease.error().code == ErrorCode::kNotFound) {
    return config::Refuse(admin::WhyOverdue({}, *request.within, {}) + ": " +
                              lease.error().message,
                          kExitOverdue);
  }
  return config::Refuse(lease.error().message,
                        admin::CodeForError(lease.error()));
}

int RunByKey(const admin::JobChoice& choice,
             const std::vector<std::string>& words,
             const std::optional<admin::JobCommand>& command,
             const Request& request, admin::AdminClient* client) {
  if (words.empty()) return ListByKey(choice, request, client);
  if (command) {
    admin::JobStore jobs(client->name_space(), choice.group, &client->api());
    return admin::RunJobCommand(*command, choice.key, &jobs);
  }
  admin::KeyRunStore store(client->name_space(), choice.group, &client->api());
  const Result<void> done = store.Forget(choice.key, words.back());
  if (done) return kExitOk;
  return config::Refuse(done.error().message,
                        admin::CodeForError(done.error()));
}

// 0 if the output has no width, as in a pipe.
std::size_t OutputColumns(const config::Environment& environment) {
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0) size.ws_col = 0;
  return ReadNumber<std::uint16_t>(config::Variable(environment, "COLUMNS"))
      .value_or(size.ws_col);
}

void PrintOverview(const admin::JobOverview& overview,
                   config::OutputFormat format,
                   const config::Environment& environment) {
  std::string text;
  if (format != config::OutputFormat::kText) {
    text = config::DocumentText(admin::OverviewJson(overview), format);
  } else if (!overview.jobs.empty()) {
    text = admin::OverviewTable(
        overview, OutputColumns(environment),
        daemon::ChooseColor({}, environment, ::isatty(STDOUT_FILENO) == 1));
  }
  std::fputs(text.c_str(), stdout);
  std::fflush(stdout);
}

std::string NothingText(const admin::JobChoice& choice,
                        const std::string& name_space, bool all) {
  if (!choice.group.empty()) {
    return admin::NoJobText(name_space, choice.group, choice.key);
  }
  if (all) return "no job in any namespace";
  return "no job in namespace " + name_space +
         (choice.empty() ? "; -A lists all namespaces"
                         : " uses the lease " + choice.lease);
}

// Every --check comes here. For a `choice`, it prints that history in place of
// the overview.
int JudgeJobs(const config::ParsedFlags& flags, const admin::JobChoice& choice,
              const Request& request, const config::Environment& environment,
              admin::AdminClient* client) {
  const bool all = config::FlagIsOn(flags, "all-namespaces");
  if (flags.given.contains("namespace") &&
      flags.given.at("namespace").size() > 1) {
    return config::Refuse(
        "--namespace: expected one; use -A, or one command for each namespace",
        kExitUsage);
  }
  Result<admin::JobOverview> overview =
      admin::ReadOverview({client->name_space()}, all, &client->api(), choice);
  if (!overview)
    return config::Refuse(overview.error().message, kExitUnreachable);
  std::vector<std::string> cluster_flags;
  for (const std::string name : {"kubeconfig", "context"}) {
    if (!flags.given.contains(name)) continue;
    cluster_flags.push_back("--" + name + "=" + flags.given.at(name).back());
  }
  if (config::FlagIsOn(flags, "embedded"))
    cluster_flags.emplace_back("--embedded");
  admin::AddRemoveCommands(cluster_flags, &*overview);
  if (choice.empty()) {
    PrintOverview(*overview, request.format, environment);
  } else {
    if (choice.group.empty()) {
      ListOfLease(request, client);
    } else {
      ListByKey(choice, request, client);
    }
    for (const std::string& note : admin::ProblemNotes(*overview)) {
      config::PrintProblem(note);
    }
    // A group's own Role must suffice for its schedules, which need only
    // Leases.
    const auto is_schedule = [](const admin::JobSummary& job) {
      return job.kind == admin::JobSummary::Kind::kSchedule;
    };
    if (!overview->jobs.empty() &&
        std::ranges::all_of(overview->jobs, is_schedule)) {
      overview->forbidden.clear();
    }
  }
  for (const std::string& note : admin::ForbiddenNotes(*overview)) {
    config::PrintProblem(note);
  }
  if (request.check && std::ranges::any_of(overview->jobs, &admin::IsProblem,
                                           &admin::JobSummary::health)) {
    return kExitOverdue;
  }
  if (!overview->forbidden.empty()) return kExitForbidden;
  if (!overview->jobs.empty()) return kExitOk;
  config::PrintProblem(NothingText(choice, client->name_space(), all));
  return request.check ? kExitOverdue : kExitOk;
}

}  // namespace

int RunRuns(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, RunsFlags(), &RunsHelp, 2);
  if (!flags) return flags.error();
  const std::vector<std::string>& words = flags->positionals;
  const Result<std::optional<admin::JobCommand>> command =
      admin::ReadJobCommand(words);
  if (!command) return config::Refuse(command.error().message, kExitUsage);
  if (*command && !flags->given.contains("lock")) {
    return config::Refuse(
        (words.front() == "forget"
             ? "expected nothing or `forget ID`, found \"forget\" without an id"
             : words.front() + " needs a scheduled job") +
            "; name a job with --group and --lock",
        kExitUsage);
  }
  if (config::FlagValue(*flags, "lease", "").contains('/')) {
    return config::Refuse(
        "--lease: expected the name of a Lease, without cronjob/ or lease/; "
        "`tenure list` shows the names",
        kExitUsage);
  }
  const Result<Request> request = ReadRequest(*flags);
  if (!request) return config::Refuse(request.error().message, kExitUsage);
  const Result<Duration> limit = config::Timeout(*flags, "5s");
  if (!limit) return config::Refuse(limit.error().message, kExitUsage);
  Result<admin::JobChoice> choice = ReadKeyChoice(*flags);
  if (!choice) return config::Refuse(choice.error().message, kExitUsage);
  if (words.empty() && choice->group.empty() && !NamesCluster(*flags) &&
      !request->check) {
    const Result<admin::RunHistory> runs = Recorded(*flags, call.environment);
    if (runs) {
      return Print(*runs, *request,
                   "the local sidecar's lease; --group lists runs by key");
    }
    // Without a sidecar, a lease that is named is looked up on the API server.
    const int code = admin::CodeForError(runs.error());
    if (code != kExitUnreachable || !flags->given.contains("lease")) {
      return config::Refuse(runs.error().message, code);
    }
  }
  auto client =
      words.empty()
          ? admin::AdminClient::Open(*flags, call.environment, *limit)
          : admin::AdminClient::OpenToChange(*flags, call.environment, *limit);
  if (!client) return client.error();
  // With -n alone, TENURE_LEASE names a lease.
  const bool all = config::FlagIsOn(*flags, "all-namespaces");
  if (request->check && flags->given.contains("lease")) {
    choice->lease = client->lease();
    // That refuses anything but one name.
    if (choice->empty()) return ListOfLease(*request, &*client);
  }
  if (request->check ||
      (NamesNoJob(*flags) && (all || client->lease().empty()))) {
    return JudgeJobs(*flags, *choice, *request, call.environment, &*client);
  }
  if (!choice->group.empty())
    return RunByKey(*choice, words, *command, *request, &*client);
  if (!words.empty()) return Forget(words.back(), &*client, *limit);
  return ListOfLease(*request, &*client);
}

config::VerbHelp RunsHelp() {
  config::VerbHelp help = config::HelpText(
      "runs [FLAGS] [forget [ID] | start [TIME] | pause | resume]",
      "With -A, or with -n and no name, lists every job, with problems first:\n"
      "schedules, runs by key or under a lease, and guarded CronJobs.\n"
      "\n"
      "Otherwise it lists a lease's last 16 runs, of `exec --once` or a "
      "client.\n"
      "It asks the local sidecar. With --namespace, --kubeconfig or "
      "--context,\n"
      "or with --lease if no sidecar answers, it asks the API server, which\n"
      "also works while no pod runs. `forget ID` removes a run on the API\n"
      "server, so that it can run again. A second table lists the attempts\n"
      "that are running, never ended or gave up waiting.\n"
      "\n"
      "With --group, it lists or forgets the group's runs by key, always on "
      "the\n"
      "API server. `forget` needs --lock if several keys have a run of that "
      "id.\n"
      "\n"
      "It also lists the group's scheduled jobs with their last 3 results, or "
      "all\n"
      "16 of a single job. These commands change the job that --lock names:\n"
      "\n"
      "  start [TIME]  Requests one run now, or a repeat of the firing at "
      "TIME.\n"
      "  pause         Begins no further firing or retry. The job is not "
      "overdue.\n"
      "  resume        Continues with the next firing.\n"
      "  forget        Removes the job's record. Running pods begin a new "
      "one.\n"
      "\n"
      "Exits with 0; 1 if --check or --expect-within fails; 64 for wrong "
      "usage, or\n"
      "a run or job that is not recorded; 69 if nobody answers; 77 if the API\n"
      "server forbids it, 78 if there is no way to reach one.\n",
      RunsFlags(),
      "  tenure runs -A\n"
      "  tenure runs -n billing --lease billing\n"
      "  tenure runs -n billing --lease billing --expect-within 25h\n"
      "  tenure runs -n billing --lease billing forget billing:2026-11-29\n"
      "  tenure runs -n billing --group shop --lock export forget "
      "2026-11-29\n"
      "  tenure runs -n billing --group shop --check\n"
      "  tenure runs -n billing --group shop --lock bill start "
      "2026-11-29T02:00:00Z\n");
  help.groups.front().heading = "Other flags";
  config::ShowFirst("Common flags",
                    {"all-namespaces", "namespace", "group", "lock", "lease",
                     "check", "expect-within", "output"},
                    &help);
  return help;
}

}  // namespace tenure::cli
