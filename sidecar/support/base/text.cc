#include "sidecar/support/base/text.h"

#include <algorithm>
#include <boost/locale/utf.hpp>
#include <cstddef>
#include <cstdio>

#include "sidecar/support/base/hex.h"

namespace tenure {
namespace {

std::optional<std::string> Decoded(std::string_view text, char plus) {
  std::string decoded;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      decoded += text[i] == '+' ? plus : text[i];
      continue;
    }
    const int high = i + 2 < text.size() ? HexDigit(text[i + 1]) : -1;
    const int low = i + 2 < text.size() ? HexDigit(text[i + 2]) : -1;
    if (high < 0 || low < 0) return std::nullopt;
    decoded += static_cast<char>(high * 16 + low);
    i += 2;
  }
  return decoded;
}

// Control characters, line separators, invisible spaces and the marks that
// reorder the text around them.
bool IsUnprintable(char32_t c) {
  return c < 0x20 || (c >= 0x7F && c <= 0x9F) || c == 0x200B ||
         (c >= 0x2028 && c <= 0x202E) || (c >= 0x2060 && c <= 0x2069) ||
         c == 0xFEFF;
}

// The size of the printable UTF-8 character that starts `text`; 0 if none does.
std::size_t PrintableSize(std::string_view text) {
  namespace utf = boost::locale::utf;
  const auto* next = text.begin();
  const utf::code_point c = utf::utf_traits<char>::decode(next, text.end());
  if (!utf::is_valid_codepoint(c) || IsUnprintable(c)) return 0;
  return static_cast<std::size_t>(next - text.begin());
}

}  // namespace

std::string OneLine(std::string_view text, std::size_t limit) {
  std::string line;
  while (line.size() < std::min(limit, text.size())) {
    const std::string_view rest = text.substr(line.size());
    const std::size_t size = PrintableSize(rest);
    if (line.size() + size > limit) break;
    if (size == 0) line += IsSpace(rest.front()) ? ' ' : '?';
    line += rest.substr(0, size);
  }
  if (text.size() > limit) line += "...";
  return line;
}

bool IsNameCharacter(char c) {
  return IsLowerCase(LowerCase(c)) || IsDigit(c) || c == '-' || c == '_' ||
         c == '.';
}

int HexDigit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

std::optional<std::string> QueryDecoded(std::string_view text) {
  return Decoded(text, ' ');
}

std::optional<std::string> PathDecoded(std::string_view text) {
  return Decoded(text, '+');
}

std::string PercentEncoded(std::string_view text) {
  std::string encoded;
  for (const char c : text) {
    if (IsNameCharacter(c) || c == '~') {
      encoded += c;
      continue;
    }
    encoded += '%' + UpperHex({&c, 1});
  }
  return encoded;
}

std::string HtmlEscaped(std::string_view text) {
  std::string safe;
  for (const char c : text) {
    if (c == '&') {
      safe += "&amp;";
    } else if (c == '<') {
      safe += "&lt;";
    } else if (c == '>') {
      safe += "&gt;";
    } else if (c == '"') {
      safe += "&quot;";
    } else if (c == '\'') {
      safe += "&#39;";
    } else {
      // What is not ASCII may be half a character.
      safe += c == '\n' || (c >= ' ' && c <= '~') ? c : '?';
    }
  }
  return safe;
}

char LowerCase(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

bool StartsWithIgnoringCase(std::string_view text, std::string_view start) {
  return text.size() >= start.size() &&
         std::equal(start.begin(), start.end(), text.begin(),
                    [](char a, char b) { return a == LowerCase(b); });
}

std::string_view Trimmed(std::string_view text) {
  while (!text.empty() && IsSpace(text.front())) text.remove_prefix(1);
  while (!text.empty() && IsSpace(text.back())) text.remove_suffix(1);
  return text;
}

std::string_view TakeUntil(std::string_view* text, std::string_view separator) {
  const std::size_t at = text->find(separator);
  const std::string_view head = text->substr(0, at);
  *text = at == std::string_view::npos ? std::string_view{}
                                       : text->substr(at + separator.size());
  return head;
}

std::vector<std::string> Split(std::string_view text, char between) {
  std::vector<std::string> parts;
  while (!text.empty()) parts.emplace_back(TakeUntil(&text, {&between, 1}));
  return parts;
}

std::string Joined(const std::vector<std::string>& parts,
                   std::string_view between) {
  std::string text;
  for (const std::string& part : parts) {
    if (&part != &parts.front()) text += between;
    text += part;
  }
  return text;
}

std::vector<std::string> WrappedLines(std::string_view text,
                                      std::size_t columns) {
  std::vector<std::string> lines(1);
  while (!text.empty()) {
    const std::string_view word = TakeUntil(&text, " ");
    if (word.empty()) continue;
    std::string& line = lines.back();
    if (line.empty()) {
      line = word;
    } else if (line.size() + 1 + word.size() <= columns) {
      line.append(" ").append(word);
    } else {
      lines.emplace_back(word);
    }
  }
  return lines;
}

std::string Paragraph(std::string_view text, std::size_t indent) {
  std::string paragraph;
  for (const std::string& line : WrappedLines(text, 80 - indent)) {
    paragraph.append(indent, ' ').append(line).append("\n");
  }
  return paragraph;
}

std::string DecimalText(double value, int places) {
  char text[32];
  std::snprintf(text, sizeof text, "%.*f", places, value);
  return text;
}

std::string HostAndPort(const std::string& host, int port) {
  return (host.contains(':') ? "[" + host + "]" : host) + ":" +
         std::to_string(port);
}

}  // namespace tenure
