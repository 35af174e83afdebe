#include "sidecar/config/output_format.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "sidecar/config/flag_parser.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/core/status/status_summary.h"
#include "sidecar/support/base/check.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/yaml/parse.h"
#include "sidecar/support/yaml/unicode.h"
#include "sidecar/support/yaml/write.h"

namespace tenure::config {

std::size_t DisplayWidth(const std::string& text) {
  std::size_t width = 0;
  for (std::string_view rest = text; !rest.empty();) {
    width += yaml::TakeCharacter(&rest) >= U'\u3000' ? 2U : 1U;
  }
  return width;
}

FlagSpec OutputFormatFlag() {
  return {"output",        'o', "FORMAT", "text, json or yaml.", "text",
          "text|json|yaml"};
}

Result<OutputFormat> ReadOutputFormat(const ParsedFlags& flags) {
  const std::string output = FlagValue(flags, "output", "text");
  if (output == "text") return OutputFormat::kText;
  if (output == "json") return OutputFormat::kJson;
  if (output == "yaml") return OutputFormat::kYaml;
  return Fail(
      ErrorCode::kInvalidArgument,
      "--output: expected text, json or yaml, found \"" + output + "\"");
}

std::string DocumentText(const std::string& json, OutputFormat format) {
  if (format != OutputFormat::kYaml) return json;
  // Our own document, so it needs no limits.
  yaml::ParseOptions options;
  options.max_values = options.max_bytes = SIZE_MAX;
  const yaml::Parsed root = yaml::ParseJson(json, options);
  CHECK(root.has_value());
  return WriteYaml(*root, yaml::Style::kReport);
}

std::string TableText(const std::vector<std::vector<std::string>>& rows) {
  constexpr std::size_t kGap = 3;
  std::vector<std::size_t> widths(rows.front().size(), 0);
  for (const std::vector<std::string>& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) {
      widths[i] = std::max(widths[i], DisplayWidth(row[i]));
    }
  }
  std::string text;
  for (const std::vector<std::string>& row : rows) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i) {
      line += row[i];
      line.append(widths[i] + kGap - DisplayWidth(row[i]), ' ');
    }
    text += line.substr(0, line.find_last_not_of(' ') + 1) + "\n";
  }
  return text;
}

std::string Formatted(const status::StatusSummary& summary,
                      OutputFormat format) {
  return format == OutputFormat::kText ? summary.text
                                       : DocumentText(summary.Json(), format);
}

}  // namespace tenure::config
