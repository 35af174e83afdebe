#include "sidecar/config/settings_text.h"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/config/config_file.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/setting_table.h"
#include "sidecar/config/settings.h"
#include "sidecar/config/sidecar_setup.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/yaml/node.h"
#include "sidecar/support/yaml/write.h"

namespace tenure::config {
namespace {

constexpr std::size_t kIndent = 6;

// What help says about the default of a setting.
std::string DefaultText(const SettingSpec& spec) {
  if (*spec.fallback != '\0') return spec.fallback;
  const std::vector<std::string> texts = SettingTexts(spec, Settings{});
  return texts.empty() ? "not set" : texts.front();
}

std::string WithChoices(const SettingSpec& spec) {
  if (*spec.choices == '\0') return spec.help;
  return std::string(spec.help) + " One of " +
         Joined(Split(spec.choices, '|')) + ".";
}

FlagSpec AsFlag(const SettingSpec& spec) {
  return FlagSpec{spec.flag,         spec.short_flag,   spec.value,
                  WithChoices(spec), DefaultText(spec), spec.choices};
}

// The settings file reads any scalar as its text, but null as no value.
std::string YamlScalar(const std::string& text) {
  const yaml::Node plain = yaml::Node::Unquoted(text);
  return WriteScalar(plain.IsNull() ? yaml::Node::String(text) : plain);
}

}  // namespace

std::string FlagsHelp(const std::vector<FlagSpec>& flags) {
  std::string text;
  for (const FlagSpec& flag : flags) {
    text += "  ";
    if (flag.short_name != 0) {
      text += std::string("-") + flag.short_name + ", ";
    }
    text += flag.value.empty() ? "--[no-]" + flag.name
                               : "--" + flag.name + " " + flag.value;
    text += "\n";
    std::string help = flag.help;
    if (!flag.fallback.empty()) help += " Default: " + flag.fallback + ".";
    text += Paragraph(help, kIndent);
  }
  return text;
}

std::vector<FlagGroup> SettingGroups() {
  std::vector<FlagGroup> groups;
  for (const SettingSpec& spec : SettingTable()) {
    if (groups.empty() || groups.back().heading != spec.group) {
      groups.push_back({spec.group, {}});
    }
    groups.back().flags.push_back(AsFlag(spec));
  }
  return groups;
}

std::string GroupsHelp(const std::vector<FlagGroup>& groups) {
  std::string text;
  for (const FlagGroup& group : groups) {
    text += (text.empty() ? "" : "\n") + group.heading + ":\n" +
            FlagsHelp(group.flags);
  }
  return text;
}

std::string EffectiveConfig(const SidecarSetup& setup) {
  std::string text = std::string("apiVersion: ") + kConfigApiVersion +
                     "\nkind: " + kConfigKind + "\n";
  std::string_view group;
  for (const SettingSpec& spec : SettingTable()) {
    if (group != spec.group) {
      text += "\n# " + std::string(spec.group) + "\n";
      group = spec.group;
    }
    const std::string key = FileKey(spec.flag);
    const std::vector<std::string> texts = SettingTexts(spec, setup.settings);
    const std::string comment = "  # " + setup.origins.at(spec.flag) + "\n";
    if (texts.empty()) {
      text += "# " + key + ": not set\n";
    } else if (IsList(spec)) {
      text.append(key).append(":").append(comment);
      for (const std::string& member : texts) {
        text.append("  - ").append(YamlScalar(member)).append("\n");
      }
    } else {
      text.append(key).append(": ");
      text.append(YamlScalar(texts.front())).append(comment);
    }
  }
  return text;
}

}  // namespace tenure::config
