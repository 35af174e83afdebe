#include "sidecar/kubernetes/access/server_url.h"

#include <algorithm>

#include "sidecar/support/base/text.h"

namespace tenure::access {
namespace {

// "name", "name:1", "[::1]", "[::1]:1" into host and port.
bool ParseAuthority(std::string_view text, ServerUrl* url) {
  std::string_view port;
  if (text.starts_with('[')) {
    text.remove_prefix(1);
    if (text.find(']') == std::string_view::npos) return false;
    url->host = TakeUntil(&text, "]");
    if (url->host.find_first_not_of("0123456789abcdefABCDEF:.%") !=
        std::string::npos) {
      return false;
    }
    if (!text.empty() && !text.starts_with(':')) return false;
    port = text;
  } else {
    const std::size_t colon = std::min(text.find(':'), text.size());
    url->host = text.substr(0, colon);
    port = text.substr(colon);
    if (!std::all_of(url->host.begin(), url->host.end(), IsNameCharacter)) {
      return false;
    }
  }
  if (url->host.empty()) return false;
  url->port = url->scheme == "http" ? 80 : 443;
  if (url->scheme == "socks5") url->port = 1080;
  if (port.empty()) return true;
  url->port_given = true;
  url->port = ReadNumber<std::uint16_t>(port.substr(1)).value_or(0);
  return url->port != 0;
}

// As kubectl sends it: decoded, without empty, "." and ".." segments, and
// encoded again.
std::string CleanPath(std::string_view decoded) {
  std::string path;
  for (const std::string& segment : Split(decoded, '/')) {
    if (segment.empty() || segment == ".") continue;
    if (segment == "..") {
      if (!path.empty()) path.resize(path.rfind('/'));
      continue;
    }
    path += '/';
    for (const char c : segment) {
      const bool kept = std::string_view("$&+,:;=@~").contains(c);
      path += kept ? std::string(1, c) : PercentEncoded({&c, 1});
    }
  }
  return path;
}

bool ParseInto(std::string_view text, ServerUrl* url) {
  if (text.find("://") == std::string_view::npos) return false;
  url->scheme = TakeUntil(&text, "://");
  std::ranges::transform(url->scheme, url->scheme.begin(), LowerCase);
  const std::size_t slash = std::min(text.find('/'), text.size());
  std::string_view authority = text.substr(0, slash);
  const std::string_view path = text.substr(slash);
  const auto plain = [](char c) {
    return c > ' ' && c <= '~' && c != '?' && c != '#';
  };
  if (!std::all_of(path.begin(), path.end(), plain)) return false;
  const auto decoded = PathDecoded(path);
  if (!decoded.has_value()) return false;
  url->path = CleanPath(*decoded);
  const std::size_t at = authority.rfind('@');
  if (at != std::string_view::npos) {
    const auto user_info = PathDecoded(authority.substr(0, at));
    if (!user_info.has_value()) return false;
    url->user_info = *user_info;
    authority = authority.substr(at + 1);
  }
  return ParseAuthority(authority, url);
}

// A password would stand before the @.
std::string QuotableUrl(std::string_view text) {
  return text.contains('@') ? "one with user info" : OneLine(text, 100);
}

}  // namespace

Result<ServerUrl> ParseServerUrl(std::string_view text,
                                 const std::string& where) {
  ServerUrl url;
  if (ParseInto(text, &url) &&
      (url.scheme == "http" || url.scheme == "https")) {
    return url;
  }
  return Fail(ErrorCode::kInvalidArgument,
              where + ": expected a URL like https://host:6443, found \"" +
                  QuotableUrl(text) + "\"; correct it");
}

Result<ServerUrl> ParseProxyUrl(std::string_view text,
                                const std::string& where) {
  ServerUrl url;
  if (ParseInto(text, &url) &&
      (url.scheme == "http" || url.scheme == "socks5")) {
    return url;
  }
  return Fail(ErrorCode::kInvalidArgument,
              where +
                  ": expected an http:// proxy or a socks5:// proxy, found \"" +
                  QuotableUrl(text) + "\"; " +
                  (url.scheme == "https" ? "https:// proxies are not supported"
                                         : "correct it"));
}

}  // namespace tenure::access
