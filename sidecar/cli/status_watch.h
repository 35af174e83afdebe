// `tenure status --watch`: each answer as it changes; on a terminal one view
// that is drawn anew in its place. `tenure generation --watch`: the generation
// as it changes.
//
// Thread safety: the main thread only.
#ifndef TENURE_CLI_STATUS_WATCH_H_
#define TENURE_CLI_STATUS_WATCH_H_

#include <optional>

#include "sidecar/cli/live_view.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/output_format.h"
#include "sidecar/config/sidecar_address.h"

namespace tenure::cli {

// How stdout is drawn on; none: it is no terminal, or one that takes lines
// only.
std::optional<ViewStyle> TerminalStyle(const config::Environment& environment);

// Until a signal ends the process, or the sidecar is gone: the exit code then.
// The limit of `question` is for the first answer: what follows comes when
// something changes, so a silence after it says nothing.
int WatchStatus(const config::Question& question, config::OutputFormat format,
                const config::Environment& environment);

// The same. As text a line for each change: the generation, or standby, or
// uncertain, that also when what was answered has run out (S1).
int WatchGeneration(const config::Question& question,
                    config::OutputFormat format);

}  // namespace tenure::cli

#endif  // TENURE_CLI_STATUS_WATCH_H_
