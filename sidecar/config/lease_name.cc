#include "sidecar/config/lease_name.h"

#include <cstddef>
#include <string>
#include <string_view>

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/text.h"

namespace tenure::config {
namespace {

constexpr std::size_t kLongestSubdomain = 253;
constexpr std::size_t kLongestLabel = 63;

bool IsLowerAlphanumeric(char c) { return IsLowerCase(c) || IsDigit(c); }

// The first rule broken, in words; nullptr if none is.
const char* BrokenRule(std::string_view name, std::size_t longest,
                       bool dots_allowed) {
  if (name.empty()) return "it is empty";
  if (name.size() > longest) {
    return longest == kLongestLabel ? "it is longer than 63 characters"
                                    : "it is longer than 253 characters";
  }
  for (char c : name) {
    if (c >= 'A' && c <= 'Z') return "it has upper-case letters";
    if (c == '.' && dots_allowed) continue;
    if (c != '-' && !IsLowerAlphanumeric(c)) {
      return dots_allowed ? "only a-z, 0-9, '-' and '.' are allowed"
                          : "only a-z, 0-9 and '-' are allowed";
    }
  }
  for (std::size_t i = 0; i < name.size(); ++i) {
    if (name[i] == '-' && (i == 0 || i + 1 == name.size() ||
                           name[i - 1] == '.' || name[i + 1] == '.')) {
      return "each part must begin and end with a letter or digit";
    }
    if (name[i] == '.' &&
        (i == 0 || i + 1 == name.size() || name[i - 1] == '.')) {
      return "each part between dots must begin and end with a letter or digit";
    }
  }
  return nullptr;
}

Result<void> CheckName(std::string_view name, const char* what,
                       std::size_t longest, bool dots_allowed) {
  const char* rule = BrokenRule(name, longest, dots_allowed);
  if (rule == nullptr) return {};
  std::string message = "expected a name Kubernetes allows for a " +
                        std::string(what) + ", found \"" + OneLine(name, 80) +
                        "\": " + rule;
  const std::string suggestion = SuggestName(name, longest, dots_allowed);
  if (!suggestion.empty()) message += "; use \"" + suggestion + "\"";
  return Fail(ErrorCode::kInvalidArgument, message);
}

}  // namespace

std::string SuggestName(std::string_view name, std::size_t longest,
                        bool dots_allowed) {
  std::string text;
  for (const char given : name) {
    const char c = LowerCase(given);
    if (c == '.' && dots_allowed) {
      while (!text.empty() && text.back() == '-') text.pop_back();
      if (!text.empty() && text.back() != '.') text += '.';
    } else if (IsLowerAlphanumeric(c)) {
      text += c;
    } else if (!text.empty() && text.back() != '-' && text.back() != '.') {
      text += '-';
    }
    if (text.size() == longest) break;
  }
  while (!text.empty() && !IsLowerAlphanumeric(text.back())) text.pop_back();
  return text;
}

Result<void> CheckLeaseName(std::string_view name) {
  return CheckName(name, "Lease", kLongestSubdomain, true);
}

Result<void> CheckNamespace(std::string_view name) {
  return CheckName(name, "namespace", kLongestLabel, false);
}

std::vector<std::string> SlotNames(const std::string& lease,
                                   std::int64_t slots) {
  std::vector<std::string> names;
  names.reserve(static_cast<std::size_t>(slots));
  for (std::int64_t slot = 0; slot < slots; ++slot) {
    names.push_back(lease + "-" + std::to_string(slot));
  }
  return names;
}

Result<void> CheckGroupName(std::string_view name) {
  if (CheckNamespace(name)) return {};
  return Fail(ErrorCode::kInvalidArgument,
              "expected at most 63 lower-case letters, digits and inner "
              "dashes, found \"" +
                  OneLine(name, 70) + "\"");
}

}  // namespace tenure::config
