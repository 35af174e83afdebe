#include "sidecar/support/yaml/scalar_repair.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <cstddef>
#include <utility>

#include "sidecar/support/base/text.h"
#include "sidecar/support/yaml/unicode.h"

namespace tenure::yaml {
namespace {

constexpr char kHiddenColon = '\xff';  // never a part of UTF-8

void SkipTo(std::size_t position, std::string_view* text) {
  text->remove_prefix(std::min(position, text->size()));
}

// Skips one anchor and one tag, with the comments after them.
std::string_view WithoutProperties(std::string_view source) {
  for (int i = 0; i < 2; ++i) {
    if (!source.starts_with('&') && !source.starts_with('!')) break;
    const std::size_t end = source.find_first_of(" \t\n,]}", 1);
    SkipTo(source.starts_with("!<") ? source.find('>') + 1 : end, &source);
    while (!source.empty() && (IsSpace(source[0]) || source[0] == '#')) {
      SkipTo(source[0] == '#' ? source.find('\n') : 1, &source);
    }
  }
  return source;
}

// yaml-cpp drops the empty lines before a closing quote, which is how PyYAML
// writes final newlines. It keeps them if a character follows.
std::string WithQuotedNewlines(std::string value, std::string_view source) {
  const char quote = source.front();
  std::size_t end = 1;
  while (end < source.size()) {
    const bool escape =
        quote == '"' ? source[end] == '\\' : source.substr(end, 2) == "''";
    if (!escape && source[end] == quote) break;
    end += escape ? 2 : 1;
  }
  const std::string_view open = source.substr(0, end);
  if (open[open.find_last_not_of(" \t")] != '\n') return value;
  value = YAML::Load(std::string(open) + 'x' + quote).Scalar();
  if (!value.empty()) value.pop_back();
  return value;
}

// yaml-cpp miscounts the final empty lines of a block that begins with >+.
std::string WithKeptNewlines(std::string value, std::string_view source) {
  const std::string_view header = source.substr(0, 3);
  const std::size_t first = value.find_first_not_of(" \n");
  if (first == std::string::npos ||
      !header.substr(0, header.find_first_of(" \t\n")).contains('+')) {
    return value;
  }
  TakeUntil(&source, "\n");
  // The spaces before the first character, less those that the value kept.
  const auto column = [](std::string_view text, std::size_t at) {
    return at - (text.rfind('\n', at) + 1);
  };
  const std::size_t indent =
      column(source, source.find_first_not_of(" \n")) - column(value, first);
  std::size_t newlines = 1;
  while (!source.empty()) {
    const std::string_view line = TakeUntil(&source, "\n");
    if (line.find_first_not_of(' ') < indent) break;
    newlines = line.size() > indent ? 1 : newlines + 1;
  }
  value.resize(value.find_last_not_of('\n') + 1);
  return value.append(newlines, '\n');
}

// yaml-cpp decodes the escapes \N and \_ to Latin-1. The source is valid UTF-8,
// so no other invalid byte can occur.
std::string WithEscapesAsUtf8(std::string_view text) {
  std::string valid;
  valid.reserve(text.size());
  while (!text.empty()) {
    const char32_t byte = static_cast<unsigned char>(text.front());
    AppendCharacter(TakeCharacter(&text).value_or(byte), &valid);
  }
  return valid;
}

}  // namespace

std::string WithFinalColonsHidden(std::string text) {
  for (std::size_t i = 1; i + 1 < text.size(); ++i) {
    if (text[i] == ':' && std::string_view(",]}").contains(text[i + 1]) &&
        text[i - 1] != '"' && text[i - 1] != '\'') {
      text[i] = kHiddenColon;
    }
  }
  return text;
}

std::string RepairedScalar(std::string value, std::string_view source,
                           bool unquoted) {
  std::ranges::replace(value, kHiddenColon, ':');
  if (unquoted) return value;
  source = WithoutProperties(source);
  if (source.starts_with('>')) {
    return WithKeptNewlines(std::move(value), source);
  }
  if (source.starts_with('"') || source.starts_with('\'')) {
    return WithEscapesAsUtf8(WithQuotedNewlines(std::move(value), source));
  }
  return value;
}

}  // namespace tenure::yaml
