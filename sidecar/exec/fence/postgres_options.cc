#include "sidecar/exec/fence/postgres_options.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/support/base/text.h"

namespace tenure::fence {
namespace {

// The server truncates a longer application_name, which could cut a generation.
constexpr std::size_t kLongestApplicationName = 63;

// As isspace(3) in the C locale.
bool SeparatesOptions(char c) { return IsSpace(c) || c == '\v' || c == '\f'; }

std::string EscapedOption(std::string_view argument) {
  std::string text;
  for (const char c : argument) {
    if (c == '\\' || SeparatesOptions(c)) text += '\\';
    text += c;
  }
  return text;
}

// Must match tenure.term_text in sidecar/exec/fence/postgres/terms.sql.
std::string EncodedTermPart(std::string_view part, bool is_lease) {
  std::string text;
  for (const char c : part) {
    if (c == '%') {
      text += "%25";
    } else if (c == ',') {
      text += "%2C";
    } else if (c == '/' && is_lease) {
      text += "%2F";
    } else {
      text += c;
    }
  }
  return text;
}

// The value, if `assignment` is NAME=VALUE. The server ignores the case of a
// name, and reads a dash in it as an underscore.
std::optional<std::string> AssignedValue(std::string_view assignment,
                                         std::string_view name) {
  const std::size_t equals = assignment.find('=');
  if (equals == std::string_view::npos) return std::nullopt;
  const auto folded = [](char c) { return c == '-' ? '_' : LowerCase(c); };
  if (!std::ranges::equal(assignment.substr(0, equals), name, {}, folded)) {
    return std::nullopt;
  }
  return std::string(assignment.substr(equals + 1));
}

struct InheritedOptions {
  std::vector<std::string> kept;   // escaped arguments
  std::vector<std::string> terms;  // the entries of tenure.term
  bool names_application = false;
};

InheritedOptions ReadInheritedOptions(std::string_view options) {
  InheritedOptions found;
  const std::vector<std::string> arguments = SplitPostgresOptions(options);
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    // A setting is "-c NAME=VALUE", "-cNAME=VALUE" or "--NAME=VALUE".
    std::string text = EscapedOption(arguments[i]);
    std::string_view assignment;
    if (arguments[i] == "-c") {
      // A last -c without a setting would consume ours.
      if (++i == arguments.size()) break;
      assignment = arguments[i];
      text += " " + EscapedOption(assignment);
    } else if (text.starts_with("-c") || text.starts_with("--")) {
      assignment = std::string_view(arguments[i]).substr(2);
    }
    if (const auto terms = AssignedValue(assignment, "tenure.term")) {
      found.terms = Split(*terms, ',');
      std::erase(found.terms, "");
      continue;
    }
    if (const auto name = AssignedValue(assignment, "application_name")) {
      if (name->starts_with("tenure ") && name->contains('/')) continue;
      found.names_application = true;
    }
    if (!text.empty()) found.kept.push_back(std::move(text));
  }
  return found;
}

// "tenure LEASE/GENERATION ...", with the terms that fit; "" if none does.
std::string ApplicationName(const std::vector<std::string>& entries) {
  std::string name = "tenure";
  for (std::string_view entry : entries) {
    const std::string lease(TakeUntil(&entry, "/"));
    const std::string word =
        " " + lease + "/" + std::string(TakeUntil(&entry, "/"));
    const auto printable = [](char c) { return c >= '!' && c <= '~'; };
    if (std::ranges::all_of(lease, printable) &&
        name.size() + word.size() <= kLongestApplicationName) {
      name += word;
    }
  }
  return name.contains('/') ? name : "";
}

}  // namespace

std::vector<std::string> SplitPostgresOptions(std::string_view options) {
  std::vector<std::string> arguments;
  bool inside = false;
  bool escaped = false;
  for (const char c : options) {
    if (!escaped && SeparatesOptions(c)) {
      inside = false;
      continue;
    }
    if (!std::exchange(inside, true)) arguments.emplace_back();
    escaped = !escaped && c == '\\';
    if (!escaped) arguments.back() += c;
  }
  // A backslash at the very end escapes nothing.
  std::erase(arguments, "");
  return arguments;
}

PostgresOptions WithPostgresTerms(std::string_view inherited,
                                  const std::vector<Term>& terms) {
  InheritedOptions options = ReadInheritedOptions(inherited);
  for (const Term& term : terms) {
    const std::string start = EncodedTermPart(term.lease, true) + "/";
    std::erase_if(options.terms, [&](const std::string& entry) {
      return entry.starts_with(start);
    });
    options.terms.push_back(start + term.generation + "/" +
                            EncodedTermPart(term.holder, false));
  }
  const std::string name = ApplicationName(options.terms);
  if (!options.names_application && !name.empty()) {
    options.kept.push_back("-c application_name=" + EscapedOption(name));
  }
  std::string setting = Joined(options.terms, ",");
  options.kept.push_back("-c tenure.term=" + EscapedOption(setting));
  return {Joined(options.kept, " "), std::move(setting)};
}

}  // namespace tenure::fence
