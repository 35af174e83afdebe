#include "sidecar/support/yaml/line_ends.h"

#include <cstddef>
#include <string_view>
#include <utility>

#include "sidecar/support/base/text.h"

namespace tenure::yaml {
namespace {

// kubectl also ends a line at a lone CR, NEL, LS and PS. yaml-cpp does not, so
// a comment would swallow the keys after it.
std::string WithLineFeeds(std::string text) {
  for (const std::string_view end :
       {"\r\n", "\r", "\xc2\x85", "\xe2\x80\xa8", "\xe2\x80\xa9"}) {
    if (!text.contains(end)) continue;
    std::string replaced;
    for (std::string_view rest = text; !rest.empty();) {
      replaced.append(TakeUntil(&rest, end)).push_back('\n');
    }
    text = std::move(replaced);
  }
  return text;
}

// yaml-cpp misses an open quote if only blanks follow the last line break. A
// comment there is either ignored or becomes a part of the open scalar.
std::string WithLastComment(std::string text) {
  const std::size_t last = text.find_last_not_of(" \t");
  if (last == std::string::npos || text[last] != '\n') return text;
  text.resize(last + 1);
  return text + '#';
}

}  // namespace

std::string PreparedYaml(std::string text) {
  return WithLastComment(WithLineFeeds(std::move(text)));
}

}  // namespace tenure::yaml
