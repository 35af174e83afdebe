// The table of settings as text: the help, and the effective configuration.
//
// Thread safety: pure functions.
#ifndef TENURE_CONFIG_SETTINGS_TEXT_H_
#define TENURE_CONFIG_SETTINGS_TEXT_H_

#include <string>
#include <vector>

#include "sidecar/config/flag_parser.h"
#include "sidecar/config/sidecar_setup.h"

namespace tenure::config {

// One paragraph for each flag, wrapped to 80 columns.
std::string FlagsHelp(const std::vector<FlagSpec>& flags);

// The flags of the settings, as their headings part them.
std::vector<FlagGroup> SettingGroups();

// Each group under its heading.
std::string GroupsHelp(const std::vector<FlagGroup>& groups);

// A configuration file that gives the same sidecar, with where each value came
// from as a comment.
std::string EffectiveConfig(const SidecarSetup& setup);

}  // namespace tenure::config

#endif  // TENURE_CONFIG_SETTINGS_TEXT_H_
