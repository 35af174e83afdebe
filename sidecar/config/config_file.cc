#include "sidecar/config/config_file.h"

#include <cerrno>
#include <cstddef>
#include <set>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "sidecar/config/closest_name.h"
#include "sidecar/config/retired_settings.h"
#include "sidecar/config/setting_table.h"
#include "sidecar/config/settings.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/whole_file.h"
#include "sidecar/support/yaml/node.h"
#include "sidecar/support/yaml/parse.h"
#include "sidecar/support/yaml/unicode.h"

namespace tenure::config {
namespace {

constexpr std::size_t kMostShown = 80;  // of what the file has

const SettingSpec* FindByKey(const std::string& key) {
  for (const SettingSpec& spec : SettingTable()) {
    if (FileKey(spec.flag) == key) return &spec;
  }
  return nullptr;
}

const char* KindOf(const yaml::Node& node) {
  if (node.IsNull()) return "nothing";
  if (node.IsMap()) return "a mapping";
  if (node.IsList()) return "a list";
  return "a single value";
}

std::string At(const std::string& name, yaml::Position position) {
  return name + ":" + std::to_string(position.line + 1) + ":" +
         std::to_string(position.column + 1);
}

std::string Explained(const yaml::ParseError& error) {
  switch (error.kind) {
    case yaml::ParseError::Kind::kSyntax:
      return "expected YAML, found " + SyntaxProblem(error);
    case yaml::ParseError::Kind::kSecondDocument:
      return "expected one document, found several";
    case yaml::ParseError::Kind::kNoDocument:
      return "expected apiVersion, kind and settings, found what no YAML "
             "document begins with";
    case yaml::ParseError::Kind::kRefused:
      break;
  }
  return error.message;
}

// One parse of one file.
class Parse {
 public:
  Parse(const std::string& name, Problems* problems)
      : name_(name), problems_(problems) {}

  GivenValues Run(const yaml::Node& root) {
    if (root.IsNull()) {
      problems_->push_back(name_ +
                           ": expected apiVersion, kind and settings, "
                           "found an empty file");
      return {};
    }
    if (!root.IsMap()) {
      Report(
          root.position, "",
          std::string("expected a mapping of settings, found ") + KindOf(root));
      return {};
    }
    CheckHeader(root, "apiVersion", kConfigApiVersion);
    CheckHeader(root, "kind", kConfigKind);
    const std::size_t before = problems_->size();
    for (std::size_t i = 0; i < root.keys.size(); ++i) {
      // A wrong file may have a hundred thousand unknown keys, and to look for
      // a similar name for each would take a minute.
      if (problems_->size() >= before + kMaxConfigProblems) {
        Report(root.keys[i].position, "",
               "expected keys of a sidecar's configuration, found " +
                   std::to_string(kMaxConfigProblems) +
                   " problems; the rest is not looked at");
        break;
      }
      TakeEntry(root.keys[i], root.items[i]);
    }
    return std::move(given_);
  }

 private:
  void Report(yaml::Position mark, const std::string& key,
              const std::string& message) {
    problems_->push_back(At(name_, mark) + (key.empty() ? "" : " " + key) +
                         ": " + message);
  }

  void CheckHeader(const yaml::Node& root, const char* key,
                   const char* expected) {
    const yaml::Node* found = root.Find(key);
    if (found == nullptr) {
      problems_->push_back(name_ + ": expected " + key + ": " + expected +
                           ", found none");
    } else if (const yaml::Node& value = *found;
               !value.IsScalar() || value.text != expected) {
      Report(
          value.position, key,
          std::string("expected ") + expected + ", found " +
              (value.IsScalar() ? "\"" + OneLine(value.text, kMostShown) + "\""
                                : std::string(KindOf(value))));
    }
  }

  void TakeEntry(const yaml::Node& key_node, const yaml::Node& value) {
    if (!key_node.IsScalar()) {
      Report(key_node.position, "",
             std::string("expected a key, found ") + KindOf(key_node));
      return;
    }
    const std::string& key = key_node.text;
    if (!seen_.insert(key).second) {
      Report(key_node.position, OneLine(key, kMostShown), "given twice");
      return;
    }
    if (key == "apiVersion" || key == "kind") return;
    for (const RetiredSetting& setting : kRetiredSettings) {
      if (FileKey(setting.flag) != key) continue;
      given_[setting.flag] = {{value.text},
                              At(name_, key_node.position) + " " + key};
      return;
    }
    const SettingSpec* spec = FindByKey(key);
    if (spec == nullptr) {
      ReportUnknown(key_node.position, key);
      return;
    }
    GivenValue given;
    // For a missing value the parser gives the place of the next token.
    given.origin =
        At(name_, value.IsNull() ? key_node.position : value.position) + " " +
        key;
    if (!TakeTexts(value, *spec, &given.texts)) {
      problems_->push_back(
          given.origin + ": expected " +
          (IsList(*spec) ? "a value or a list of values" : "a single value") +
          ", found " + KindOf(value));
      return;
    }
    given_[spec->flag] = std::move(given);
  }

  void ReportUnknown(yaml::Position mark, const std::string& key) {
    std::vector<std::string> known{"apiVersion", "kind"};
    for (const SettingSpec& spec : SettingTable()) {
      known.push_back(FileKey(spec.flag));
    }
    const std::string meant = ClosestName(key, known);
    Report(
        mark, OneLine(key, kMostShown),
        "unknown key" + (meant.empty() ? "" : "; did you mean " + meant + "?"));
  }

  static bool TakeTexts(const yaml::Node& value, const SettingSpec& spec,
                        std::vector<std::string>* texts) {
    if (value.IsScalar()) {
      texts->push_back(value.text);
      return true;
    }
    if (!value.IsList() || !IsList(spec) || value.items.empty()) return false;
    for (const yaml::Node& member : value.items) {
      if (!member.IsScalar()) return false;
      texts->push_back(member.text);
      if (texts->size() > kMaxSettingList) break;  // refused when applied
    }
    return true;
  }

  const std::string& name_;
  Problems* const problems_;
  std::set<std::string> seen_;
  GivenValues given_;
};

}  // namespace

GivenValues ParseConfigFile(const std::string& name, std::string_view text,
                            Problems* problems) {
  if (text.size() > kMaxConfigFile) {
    problems->push_back(name + ": expected at most 1 MiB, found more");
    return {};
  }
  const Result<std::string> decoded = yaml::DecodeFile(name, text);
  if (!decoded) {
    problems->push_back(decoded.error().message);
    return {};
  }
  yaml::ParseOptions options;
  options.max_values = 250'000;
  options.merge_keys = false;
  options.strict = false;
  const yaml::Parsed root = yaml::ParseYaml(*decoded, options);
  if (root) return Parse(name, problems).Run(*root);
  problems->push_back(At(name, root.error().position) + ": " +
                      Explained(root.error()));
  return {};
}

GivenValues ReadConfigFile(const std::string& path, Problems* problems) {
  static_assert(kMaxConfigFile <= os::kMaxFileBytes);
  const std::optional<std::string> text = os::ReadWholeFile(path);
  if (!text) {
    problems->push_back(path + ": expected a readable configuration file: " +
                        std::generic_category().message(errno));
    return {};
  }
  return ParseConfigFile(path, *text, problems);
}

}  // namespace tenure::config
