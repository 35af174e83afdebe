// Text as bytes, whatever it holds.
//
// Thread safety: any thread.
#ifndef TENURE_BASE_TEXT_H_
#define TENURE_BASE_TEXT_H_

#include <charconv>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

namespace tenure {

// `text` with control characters and bad UTF-8 replaced, cut at `limit` bytes:
// what others sent, made fit for one line of a log or a terminal.
std::string OneLine(std::string_view text, std::size_t limit);

constexpr bool IsDigit(char c) { return c >= '0' && c <= '9'; }
constexpr bool IsLowerCase(char c) { return c >= 'a' && c <= 'z'; }
constexpr bool IsSpace(char c) {
  return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

// An ASCII letter, a digit, '-', '_' or '.'.
bool IsNameCharacter(char c);

// The value of a hexadecimal digit; -1 if it is none.
int HexDigit(char c);

// All of `text` as a number; nothing if it is none, or does not fit.
template <typename Number>
std::optional<Number> ReadNumber(std::string_view text, int base = 10) {
  Number number = 0;
  const auto [end, error] =
      std::from_chars(text.data(), text.data() + text.size(), number, base);
  if (error != std::errc{} || end != text.data() + text.size()) {
    return std::nullopt;
  }
  return number;
}

// With each %XX as the byte it stands for, and each + as a space. Nothing if a
// % is not followed by two hexadecimal digits.
std::optional<std::string> QueryDecoded(std::string_view text);

// The same for a path, where + is a plus.
std::optional<std::string> PathDecoded(std::string_view text);

// For a path segment or a query's value: what could mean something there is
// written as %XX.
std::string PercentEncoded(std::string_view text);

// For XML and HTML, in attributes too. Of what is not printable ASCII only ends
// of lines stay, all else becomes "?".
std::string HtmlEscaped(std::string_view text);

// Of ASCII's letters; any other character stays as it is.
char LowerCase(char c);

// `start` in lower case; `text` in any.
bool StartsWithIgnoringCase(std::string_view text, std::string_view start);

std::string_view Trimmed(std::string_view text);

// Returns what stands before the first `separator`, and leaves what follows it
// in `text`. Without a separator it takes everything.
std::string_view TakeUntil(std::string_view* text, std::string_view separator);

// The pieces of "a,b,,c" are "a", "b", "" and "c"; a last empty one is left
// out.
std::vector<std::string> Split(std::string_view text, char between);

// "a, b, c"
std::string Joined(const std::vector<std::string>& parts,
                   std::string_view between = ", ");

// Lines of at most `columns`, broken between words. A longer word stays whole.
std::vector<std::string> WrappedLines(std::string_view text,
                                      std::size_t columns);

// Wrapped for a terminal of 80 columns; each line ends with a newline.
std::string Paragraph(std::string_view text, std::size_t indent);

// "1.50", for 1.5 and 2 places.
std::string DecimalText(double value, int places = 1);

// "example.org:443", "[::1]:443"
std::string HostAndPort(const std::string& host, int port);

}  // namespace tenure

#endif  // TENURE_BASE_TEXT_H_
