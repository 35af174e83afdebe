// `tenure drill`: does the fence hold?
#include <glob.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "lab/drill/drill_run.h"
#include "lab/drill/options.h"
#include "lab/drill/report_html.h"
#include "lab/drill/report_text.h"
#include "lab/drill/scripts.h"
#include "lab/drill/store_client.h"
#include "lab/verbs/lab_verbs.h"
#include "sidecar/config/closest_name.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/lease_name.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/standard_output.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/signals.h"

namespace tenure::verbs {
namespace {

using config::ParsedFlags;
using drill::DrillOptions;

// The longest name of a drill still fits behind it.
constexpr std::size_t kMostOfALeaseName = 200;

std::vector<std::string> DrillNames() {
  std::vector<std::string> names;
  for (const drill::Drill& drill : drill::Drills())
    names.emplace_back(drill.name);
  return names;
}

std::vector<config::FlagSpec> DrillFlags() {
  static const std::string kNames = Joined(DrillNames(), "|");
  return {
      {"drill", 'd', "NAME",
       "Which drill; repeat it for several. One of " + Joined(DrillNames()) +
           ".",
       "pause", kNames.c_str()},
      {"all", 'a', "", "Every drill.", "false"},
      {"unfenced", 0, "",
       "Without the fence, to see the late write accepted. Exits with 1.",
       "false"},
      {"contenders", 0, "N", "How many, 2 to 8.", "2"},
      {"preset", 0, "NAME",
       "Times of the lease, as for `tenure run`: fast, default or patient.",
       "fast", "fast|default|patient"},
      {"store", 0, "URL",
       "Your own store, asked through a program tenure-store-SCHEME. "
       "docs/guides/test-your-store.md says how to write one.",
       "SQLite, in a process of its own"},
      {"store-path", 0, "DIR",
       "Where to look for that program, before PATH. Can be repeated.", "PATH"},
      {"kubeconfig", 0, "FILE",
       "Use this API server instead of one in memory. The drill creates Leases "
       "of its own there, and leaves them released.",
       "an embedded API server"},
      {"context", 0, "NAME", "Context of the kubeconfig.",
       "the current context"},
      {"namespace", 'n', "NAMESPACE", "Namespace of these Leases.",
       "that of the context"},
      {"lease", 'l', "NAME", "The Leases are NAME-DRILL.", "tenure-drill"},
      {"output", 'o', "FORMAT",
       "text: each step as it happens. json, junit: one report at the end.",
       "text", "text|json|junit"},
      {"html", 0, "FILE", "Write a page with a picture of each drill.", "none"},
  };
}

Result<std::vector<std::string>> ChosenDrills(const ParsedFlags& flags) {
  std::vector<std::string> known = DrillNames();
  if (config::FlagIsOn(flags, "all")) return known;
  const auto given = flags.given.find("drill");
  if (given == flags.given.end()) return std::vector<std::string>{"pause"};
  for (const std::string& name : given->second) {
    if (std::ranges::find(known, name) != known.end()) continue;
    const std::string meant = config::ClosestName(name, known);
    return config::Usage(
        "--drill: expected one of " + Joined(known) + ", found \"" + name +
        "\"" + (meant.empty() ? "" : "; did you mean " + meant + "?"));
  }
  return given->second;
}

Result<std::size_t> ContenderCount(const ParsedFlags& flags) {
  const std::string text = config::FlagValue(flags, "contenders", "2");
  const auto count = ReadNumber<std::size_t>(text);
  if (count && *count >= 2 && *count <= drill::kMostContenders) return *count;
  return config::Usage("--contenders: expected 2 to 8, found \"" + text + "\"");
}

// Refuses what is not one of `allowed`.
Result<std::string> OneOf(const ParsedFlags& flags, const std::string& name,
                          const std::vector<std::string>& allowed) {
  std::string text = config::FlagValue(flags, name, allowed.front());
  if (std::ranges::find(allowed, text) != allowed.end()) return text;
  return config::Usage("--" + name + ": expected one of " + Joined(allowed) +
                       ", found \"" + text + "\"");
}

Result<void> ReadStore(const ParsedFlags& flags,
                       const config::Environment& environment,
                       DrillOptions* options) {
  const std::string url = config::FlagValue(flags, "store", "");
  const auto paths = flags.given.find("store-path");
  if (url.empty()) {
    if (paths == flags.given.end()) return {};
    return config::Usage("--store-path needs --store");
  }
  Result<drill::StoreCommand> store = drill::FindStore(
      url,
      paths == flags.given.end() ? std::vector<std::string>() : paths->second,
      config::Variable(environment, "PATH"));
  if (!store) return config::Usage("--store: " + store.error().message);
  options->store = *std::move(store);
  return {};
}

Result<void> ReadServer(const ParsedFlags& flags, DrillOptions* options) {
  options->lease = config::FlagValue(flags, "lease", "tenure-drill");
  const Result<void> named = config::CheckLeaseName(options->lease);
  if (!named) return config::Usage("--lease: " + named.error().message);
  if (options->lease.size() > kMostOfALeaseName) {
    return config::Usage("--lease: expected at most 200 bytes, found " +
                         std::to_string(options->lease.size()));
  }
  options->embedded =
      !flags.given.contains("kubeconfig") && !flags.given.contains("context");
  if (options->embedded && flags.given.contains("namespace")) {
    return config::Usage("--namespace needs --kubeconfig or --context");
  }
  for (const char* name : {"kubeconfig", "context", "namespace"}) {
    if (!flags.given.contains(name)) continue;
    options->server_flags.push_back(std::string("--") + name);
    options->server_flags.push_back(config::FlagValue(flags, name, ""));
  }
  return {};
}

// Where Debian's package has it.
std::string FindFaketime() {
  std::string path;
  glob_t found{};
  if (::glob("/usr/lib/*/faketime/libfaketime.so.1", 0, nullptr, &found) == 0 &&
      found.gl_pathc > 0) {
    path = found.gl_pathv[0];
  }
  ::globfree(&found);
  return path;
}

Result<DrillOptions> ReadDrillOptions(const ParsedFlags& flags,
                                      const config::Environment& environment) {
  DrillOptions options;
  auto drills = ChosenDrills(flags);
  if (!drills) return std::unexpected(drills.error());
  options.drills = *std::move(drills);
  options.all = config::FlagIsOn(flags, "all");
  const auto count = ContenderCount(flags);
  if (!count) return std::unexpected(count.error());
  options.contenders = *count;
  auto preset = OneOf(flags, "preset", {"fast", "default", "patient"});
  if (!preset) return std::unexpected(preset.error());
  options.preset = *std::move(preset);
  if (const auto ok = ReadStore(flags, environment, &options); !ok) {
    return std::unexpected(ok.error());
  }
  if (const auto ok = ReadServer(flags, &options); !ok) {
    return std::unexpected(ok.error());
  }
  options.fenced = !config::FlagIsOn(flags, "unfenced");
  const std::string scratch = config::Variable(environment, "TMPDIR");
  if (!scratch.empty()) options.scratch = scratch;
  options.faketime = FindFaketime();
  return options;
}

// Tests `path` without changing an existing file or leaving a new one behind.
bool CanWrite(const std::string& path) {
  std::error_code ignored;
  const bool existed =
      std::filesystem::exists(std::filesystem::symlink_status(path, ignored));
  const bool can = std::ofstream(path, std::ios::app).good();
  if (can && !existed) std::filesystem::remove(path, ignored);
  return can;
}

bool WritePage(const std::string& path, const drill::DrillResults& results) {
  std::ofstream file(path, std::ios::binary | std::ios::trunc);
  file << drill::DrillPage(results);
  file.flush();
  return file.good();
}

}  // namespace

int RunDrill(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, DrillFlags(), &DrillHelp, 0);
  if (!flags) return flags.error();
  Result<DrillOptions> options = ReadDrillOptions(*flags, call.environment);
  const auto output = OneOf(*flags, "output", {"text", "json", "junit"});
  if (!options || !output) {
    return config::Refuse((!options ? options.error() : output.error()).message,
                          kExitUsage);
  }
  const std::string page = config::FlagValue(*flags, "html", "");
  // Before a minute is spent on it.
  if (!page.empty() && !CanWrite(page)) {
    return config::Refuse("--html: cannot write \"" + page + "\"", kExitUsage);
  }
  if (*output == "text") {
    options->narrate = [](const std::string& line) {
      std::printf("%s\n", line.c_str());
      config::FlushOutput();
    };
  }
  os::TakeSignals();
  const drill::DrillResults results = drill::RunDrills(*options);
  if (results.interrupted != 0) {
    config::PrintProblem("the drill was interrupted, and has shown nothing");
    return kExitSignal + results.interrupted;
  }
  const std::string report = *output == "json" ? drill::DrillJson(results)
                             : *output == "junit"
                                 ? drill::DrillJunit(results)
                                 : drill::DrillSummary(results);
  std::fputs(report.c_str(), stdout);
  if (!page.empty() && !WritePage(page, results)) {
    return config::Refuse("--html: cannot write " + page, kExitUsage);
  }
  if (!page.empty()) std::fprintf(stderr, "tenure: wrote %s\n", page.c_str());
  return drill::ExitCodeOf(results);
}

config::VerbHelp DrillHelp() {
  return config::HelpText(
      "drill [FLAGS]",
      "Shows whether the fence of a store's adapter refuses a late write, on\n"
      "data of its own. To test a fence on your application's tables, use\n"
      "`tenure exec --fence STORE --test-fence`.\n"
      "\n"
      "Two pods, or what stands for them, compete for a lease. The holder is\n"
      "paused for longer than its lease, the other takes over and writes, and\n"
      "the first one wakes up and writes, too. The drill passes only if the\n"
      "store refuses that write.\n"
      "\n"
      "Exits with 0 if every drill passed; 1 if a late write was accepted,\n"
      "two held at once, or the new holder was blocked; 2 if a drill came to\n"
      "no verdict; 3 if some were skipped and the others passed; 64 for wrong\n"
      "usage.\n",
      DrillFlags(),
      "  tenure drill --html drill.html\n"
      "  tenure drill --unfenced\n"
      "  tenure drill --all --store redis://127.0.0.1:6379 \\\n"
      "    --store-path examples/fences/redis\n");
}

}  // namespace tenure::verbs
