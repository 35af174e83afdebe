// The table of the flags of `tenure exec`. A new flag is one row, and a member
// of ExecSettings.
//
// Thread safety: immutable.
#ifndef TENURE_CONFIG_EXEC_FLAG_TABLE_H_
#define TENURE_CONFIG_EXEC_FLAG_TABLE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sidecar/config/exec_settings.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/support/base/error.h"

namespace tenure::config {

struct ExecFlag {
  // Gets every value that was given. An error does not name the flag.
  using Reader = Result<void> (*)(const std::vector<std::string>& values,
                                  ExecSettings* settings);

  FlagSpec spec;
  Reader read = nullptr;       // null: the flag is no member of ExecSettings
  bool has_variable = false;   // TENURE_NAME applies without the flag
  bool reads_default = false;  // the help's default is a value to read
  bool read_when_disabled = true;
  bool needs_sidecar = false;  // so it does not work with --direct
  // Why it does not work with these subjects; null: it does.
  const char* not_with_several_leases = nullptr;
  const char* not_with_locks = nullptr;
  const char* not_with_shards = nullptr;
  const char* not_with_schedule = nullptr;

  // These describe `read` to the charts; see cli/table_export.h.
  bool repeatable = false;  // every value counts, not only the last
  // The range of a number, or of a duration in milliseconds. 0 sets no bound.
  std::int64_t least = 0;
  std::int64_t most = 0;
  const char* unlimited = "";  // a word that is valid in place of a duration
};

// In the order of the help.
std::vector<ExecFlag> ExecFlagTable();

}  // namespace tenure::config

#endif  // TENURE_CONFIG_EXEC_FLAG_TABLE_H_
