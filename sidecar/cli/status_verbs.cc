// `tenure status`, `generation` and `probe`: what a running sidecar answers.
#include <cstdint>
#include <cstdio>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/cli/live_view.h"
#include "sidecar/cli/status_watch.h"
#include "sidecar/cli/verbs.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/output_format.h"
#include "sidecar/config/setting_table.h"
#include "sidecar/config/sidecar_address.h"
#include "sidecar/config/sidecar_answer.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/core/status/lease_status.h"
#include "sidecar/core/status/status_summary.h"
#include "sidecar/exec/probe/command_probe.h"
#include "sidecar/exec/probe/start_hook.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/http/client.h"

namespace tenure::cli {
namespace {

using config::FlagSpec;
using config::ParsedFlags;

constexpr std::uint16_t kProbePort = 7422;

std::vector<FlagSpec> AskFlags() {
  std::vector<FlagSpec> flags = config::QuestionFlags();
  flags.push_back(config::OutputFormatFlag());
  return flags;
}

std::vector<FlagSpec> GenerationFlags() {
  std::vector<FlagSpec> flags = AskFlags();
  flags.push_back(
      {"watch", 'w', "",
       "Go on, with a line for each change: the generation, standby or "
       "uncertain.",
       "false"});
  return flags;
}

std::vector<FlagSpec> StatusFlags() {
  std::vector<FlagSpec> flags = AskFlags();
  flags.push_back(
      {"watch", 'w', "",
       "Go on, with each renewal and change. With several leases, name one.",
       "false"});
  return flags;
}

std::vector<FlagSpec> ProbeFlags() {
  std::vector<FlagSpec> flags = {
      {"probe-port", 0, "PORT",
       "The sidecar's probe port; also TENURE_PROBE_PORT.", "7422"},
      {"output", 'o', "FORMAT", "text or json.", "text", "text|json"},
      config::TimeoutFlag("How long to wait for an answer.", "5s"),
  };
  for (FlagSpec& flag : probe::CommandProbeFlags())
    flags.push_back(std::move(flag));
  return flags;
}

struct Asked : config::Question {
  std::string headers;
  config::OutputFormat format = config::OutputFormat::kText;
};

Result<Asked> ReadAsked(const ParsedFlags& flags,
                        const config::Environment& environment) {
  Result<config::Question> question = config::ReadQuestion(flags, environment);
  if (!question) return std::unexpected(question.error());
  const Result<config::OutputFormat> format = config::ReadOutputFormat(flags);
  if (!format) return std::unexpected(format.error());
  return Asked{
      *std::move(question),
      config::PollHeaders(environment, *format != config::OutputFormat::kText),
      *format};
}

// Asks, prints, and gives the exit code.
int AskOnce(const Asked& question, const std::string& target,
            const std::function<void(const config::SidecarAnswer&)>& print) {
  const Result<config::SidecarAnswer> answer = config::AskSidecar(
      question.address, target, question.limit, question.headers);
  if (answer) {
    print(*answer);
    return answer->summary.exit_code;
  }
  return config::Refuse(answer.error().message,
                        answer.error().code == ErrorCode::kInvalidArgument
                            ? kExitUsage
                            : kExitUnreachable);
}

// The sidecar's preStop hook. The kubelet stops the pod whatever it returns.
int ReportStopping(const ParsedFlags& flags,
                   const config::Environment& environment) {
  const auto sidecar = config::ReadQuestion(flags, environment);
  if (!sidecar) return config::Refuse(sidecar.error().message, kExitUsage);
  const Result<http::Answer> answer =
      http::Ask(sidecar->address, {.target = "/v1/stopping", .method = "POST"},
                sidecar->limit);
  if (!answer) return config::Refuse(answer.error().message, kExitUnreachable);
  return answer->status == 200 ? kExitOk : 1;
}

void PrintGeneration(const Asked& question,
                     const status::StatusSummary& summary) {
  if (question.format != config::OutputFormat::kText) {
    std::fputs(config::Formatted(summary, question.format).c_str(), stdout);
  } else if (summary.exit_code == kExitHeld) {
    const Result<status::LeaseStatus> lease = summary.OneLease();
    std::printf("%s\n", lease ? std::to_string(lease->generation).c_str() : "");
  } else {
    std::fputs(summary.text.c_str(), stderr);
  }
}

// On a terminal a view of one lease; else a line for each.
void PrintStatus(const Asked& question, const config::Environment& environment,
                 const config::SidecarAnswer& answer) {
  const auto style = question.format == config::OutputFormat::kText
                         ? TerminalStyle(environment)
                         : std::nullopt;
  const Result<status::LeaseStatus> lease = answer.summary.OneLease();
  if (!style || !lease) {
    std::fputs(config::Formatted(answer.summary, question.format).c_str(),
               stdout);
    return;
  }
  LiveView view(*style);
  view.OnAnswer(*lease, answer.as_of);
  std::fputs(view.Draw(answer.as_of).c_str(), stdout);
}

}  // namespace

int RunStatus(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, StatusFlags(), &StatusHelp, 0);
  if (!flags) return flags.error();
  const Result<Asked> question = ReadAsked(*flags, call.environment);
  if (!question) return config::Refuse(question.error().message, kExitUsage);
  if (config::FlagIsOn(*flags, "watch")) {
    return WatchStatus(*question, question->format, call.environment);
  }
  return AskOnce(*question, "/v1/status" + question->query,
                 [&](const config::SidecarAnswer& answer) {
                   PrintStatus(*question, call.environment, answer);
                 });
}

config::VerbHelp StatusHelp() {
  return config::HelpText(
      "status [FLAGS]",
      "Prints who holds the lease. Exits with 0 if this sidecar does, 1 on\n"
      "standby, 2 if it is uncertain, 69 if no sidecar answers. With several\n"
      "leases the highest of these codes counts; with slots, 0 if one is\n"
      "held. With --watch it goes on until a signal.\n",
      StatusFlags(),
      "  tenure status -o json\n"
      "  tenure status --watch\n");
}

int RunGeneration(const config::VerbCall& call) {
  const auto flags =
      config::TakeFlags(call, GenerationFlags(), &GenerationHelp, 0);
  if (!flags) return flags.error();
  const Result<Asked> question = ReadAsked(*flags, call.environment);
  if (!question) return config::Refuse(question.error().message, kExitUsage);
  if (config::FlagIsOn(*flags, "watch")) {
    return WatchGeneration(*question, question->format);
  }
  return AskOnce(*question, "/v1/generation" + question->query,
                 [&](const config::SidecarAnswer& answer) {
                   PrintGeneration(*question, answer.summary);
                 });
}

config::VerbHelp GenerationHelp() {
  return config::HelpText(
      "generation [FLAGS]",
      "Prints the generation if the lease is held, and nothing otherwise.\n"
      "Exits with 0 if it is held, 1 on standby, 2 if uncertain, 69 if no\n"
      "sidecar answers. The answer may be outdated when you read it: ask\n"
      "again before each write, and let the store refuse a lower generation.\n",
      GenerationFlags(),
      "  tenure generation --timeout 1s\n"
      "  tenure generation --watch\n");
}

int RunProbe(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, ProbeFlags(), &ProbeHelp, 1);
  if (!flags) return flags.error();
  if (probe::AsksForCommandProbe(*flags)) {
    return probe::RunCommandProbe(*flags, call.environment);
  }
  const std::string which =
      flags->positionals.empty() ? "" : flags->positionals.front();
  if (which == "pre-stop") return ReportStopping(*flags, call.environment);
  const bool hook = which == "post-start";
  if (which != "ready" && which != "live" && which != "startup" && !hook) {
    return config::Refuse(
        "expected ready, live or startup, found \"" + which + "\"", kExitUsage);
  }
  const Result<config::OutputFormat> format = config::ReadOutputFormat(*flags);
  if (!format) return config::Refuse(format.error().message, kExitUsage);
  const Result<Duration> limit = config::Timeout(*flags, hook ? "30s" : "5s");
  if (!limit) return config::Refuse(limit.error().message, kExitUsage);
  ParsedFlags with_environment = *flags;
  const std::string port_text =
      config::Variable(call.environment, config::VariableName("probe-port"));
  if (!port_text.empty() && !flags->given.contains("probe-port") &&
      port_text.find("://") == std::string::npos) {
    with_environment.given["probe-port"] = {port_text};
  }
  const auto port =
      config::FlagPort(with_environment, "probe-port", kProbePort);
  if (!port) return config::Refuse(port.error().message, kExitUsage);
  if (hook) {
    probe::WaitForSidecarStart(*port, *limit);
    return kExitOk;
  }
  if (*format == config::OutputFormat::kYaml) {
    return config::Refuse("--output: expected text or json, found \"yaml\"",
                          kExitUsage);
  }
  const Result<http::Answer> got = http::Ask(
      {"", *port, "--probe-port"},
      {.target = "/" + which + "z",
       .accept = *format == config::OutputFormat::kJson ? "application/json"
                                                        : "text/plain"},
      *limit);
  if (!got) return config::Refuse(got.error().message, kExitUnreachable);
  std::fputs(got->body.c_str(), got->status == 200 ? stdout : stderr);
  return got->status == 200 ? 0 : 1;
}

config::VerbHelp ProbeHelp() {
  return config::HelpText(
      "probe ready|live|startup|post-start|pre-stop|--state=FILE [FLAGS]",
      "Asks a sidecar's probe port, for exec probes. Exits 0 for\n"
      "yes, 1 for no, 69 if no sidecar answers.\n"
      "\n"
      "post-start is the sidecar's postStart hook. It waits up to 30s for the\n"
      "sidecar, and then for its --await-decision. It always exits with 0.\n"
      "pre-stop tells the sidecar of a Job that its pod is stopping.\n"
      "\n"
      "With --state it probes the command of `tenure exec` instead. It passes\n"
      "while the command waits for the lease, but fails readiness if the\n"
      "executable cannot be run. Then it runs the original checks, timed from\n"
      "the command's start. Injection writes these flags.\n"
      "\n"
      "A check is one of exec=WORD (repeated), http=PATH, https=PATH, tcp= "
      "and\n"
      "grpc=SERVICE. Its other keys are port, host (default: TENURE_POD_IP,\n"
      "or 127.0.0.1), header=NAME:VALUE, failures, and in seconds delay,\n"
      "period and timeout.\n",
      ProbeFlags(), "  tenure probe ready --timeout 1s\n");
}

}  // namespace tenure::cli
