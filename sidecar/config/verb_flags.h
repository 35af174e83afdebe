// What every verb does with its flags: --help, one-line errors, values.
//
// Thread safety: the main thread only.
#ifndef TENURE_CONFIG_VERB_FLAGS_H_
#define TENURE_CONFIG_VERB_FLAGS_H_

#include <chrono>
#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "sidecar/config/flag_parser.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::config {

// What there is to say of a verb, for --help, man pages and completion alike.
struct VerbHelp {
  std::string usage;  // without the program: "plan [FLAGS]"
  std::string about;  // lines, paragraphs parted by an empty one
  std::vector<FlagGroup> groups;
  std::string example;  // lines, indented
  std::string details;  // paragraphs that follow the flags
};

// With one group of flags, or none.
VerbHelp HelpText(const std::string& usage, const std::string& about,
                  const std::vector<FlagSpec>& flags,
                  const std::string& example);

// Moves the named flags, in that order, to a group of their own, which it
// inserts before all others.
// REQUIRES: `help` has each of them.
void ShowFirst(const std::string& heading,
               const std::vector<std::string>& names, VerbHelp* help);

// What --help prints.
std::string RenderHelp(const VerbHelp& help);

struct VerbCall {
  std::vector<std::string> arguments;  // after the verb
  Environment environment;
};

// "tenure: <text>" as one line with its newline, and the same on stderr.
std::string ProblemLine(const std::string& text);
void PrintProblem(const std::string& text);
// Prints `text` as an error and returns `code` for the caller to exit with.
int Refuse(const std::string& text, int code);

// What the person who called typed wrongly, and what to type.
std::unexpected<Error> Usage(std::string text);

// The flags of `call`; or the exit code, when --help was asked for and printed,
// or the usage was wrong and said so. More than `most` positionals are wrong.
std::expected<ParsedFlags, int> TakeFlags(const VerbCall& call,
                                          std::vector<FlagSpec> flags,
                                          VerbHelp (*help)(),
                                          std::size_t most_positionals);

// The last value given, or `otherwise`.
std::string FlagValue(const ParsedFlags& flags, const std::string& name,
                      const std::string& otherwise);
bool FlagIsOn(const ParsedFlags& flags, const std::string& name);
Result<std::uint16_t> FlagPort(const ParsedFlags& flags,
                               const std::string& name,
                               std::uint16_t otherwise);
Result<Duration> DurationFlag(const ParsedFlags& flags, const std::string& name,
                              const std::string& otherwise);

// --timeout, -t, of every verb but `exec`. 0 means one try, as there: 5 s for
// an answer. `otherwise` may be "none": no limit.
inline constexpr Duration kNoLimit = std::chrono::hours(8784);
FlagSpec TimeoutFlag(const std::string& help, const std::string& otherwise);
Result<Duration> Timeout(const ParsedFlags& flags,
                         const std::string& otherwise);

}  // namespace tenure::config

#endif  // TENURE_CONFIG_VERB_FLAGS_H_
