// How to write to stderr: as JSON or as text, with or without colour.
//
// Thread safety: pure, but for asking whether stderr is a terminal.
#ifndef TENURE_DAEMON_TERMINAL_H_
#define TENURE_DAEMON_TERMINAL_H_

#include "sidecar/config/load_settings.h"
#include "sidecar/config/settings.h"
#include "sidecar/daemon/telemetry/telemetry.h"

namespace tenure::daemon {

bool StderrIsTerminal();

telemetry::LogFormat ChooseFormat(const config::Settings& settings,
                                  bool terminal);

// NO_COLOR (https://no-color.org) and TERM=dumb count unless overruled.
bool ChooseColor(const config::Settings& settings,
                 const config::Environment& environment, bool terminal);

telemetry::LogLevel ChooseLevel(const config::Settings& settings);

}  // namespace tenure::daemon

#endif  // TENURE_DAEMON_TERMINAL_H_
