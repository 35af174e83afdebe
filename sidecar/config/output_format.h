// What -o chooses: text, JSON or YAML.
//
// Thread safety: pure functions.
#ifndef TENURE_CONFIG_OUTPUT_FORMAT_H_
#define TENURE_CONFIG_OUTPUT_FORMAT_H_

#include <cstddef>
#include <string>
#include <vector>

#include "sidecar/config/flag_parser.h"
#include "sidecar/core/status/status_summary.h"
#include "sidecar/support/base/error.h"

namespace tenure::config {

enum class OutputFormat { kText, kJson, kYaml };

FlagSpec OutputFormatFlag();  // --output, -o
Result<OutputFormat> ReadOutputFormat(const ParsedFlags& flags);

// `json`, a document that this program wrote, or the same as YAML.
std::string DocumentText(const std::string& json, OutputFormat format);
// Estimates terminal columns: East Asian scripts and emoji take two.
std::size_t DisplayWidth(const std::string& text);

// The first row has the headings. As kubectl writes it.
std::string TableText(const std::vector<std::vector<std::string>>& rows);

// As JSON or as YAML, or a line for each lease.
std::string Formatted(const status::StatusSummary& summary,
                      OutputFormat format);

}  // namespace tenure::config

#endif  // TENURE_CONFIG_OUTPUT_FORMAT_H_
