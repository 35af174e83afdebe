// What -o chooses: text, JSON or YAML.
//
// Thread safety: pure functions.
#ifndef TENURE_CLI_OUTPUT_FORMAT_H_
#define TENURE_CLI_OUTPUT_FORMAT_H_

#include <cstddef>
#include <string>
#include <vector>

#include "sidecar/cli/status_summary.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/support/base/error.h"

namespace tenure::cli {

enum class OutputFormat { kText, kJson, kYaml };

config::FlagSpec OutputFormatFlag();  // --output, -o
Result<OutputFormat> ReadOutputFormat(const config::ParsedFlags& flags);

// `json`, a document that this program wrote, or the same as YAML.
std::string DocumentText(const std::string& json, OutputFormat format);
// Estimates terminal columns: East Asian scripts and emoji take two.
std::size_t DisplayWidth(const std::string& text);

// The first row has the headings. As kubectl writes it.
std::string TableText(const std::vector<std::vector<std::string>>& rows);

// As JSON or as YAML, or a line for each lease.
std::string Formatted(const StatusSummary& summary, OutputFormat format);

}  // namespace tenure::cli

#endif  // TENURE_CLI_OUTPUT_FORMAT_H_
