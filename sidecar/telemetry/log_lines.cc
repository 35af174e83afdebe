#include "sidecar/telemetry/log_lines.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "sidecar/base/rfc3339.h"
#include "sidecar/base/text.h"
#include "sidecar/http/json.h"

namespace tenure::telemetry {
namespace {

struct LevelText {
  const char* name;
  const char* color;
};

LevelText TextOf(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return {"debug", "\x1b[2m"};
    case LogLevel::kInfo:
      return {"info", "\x1b[32m"};
    case LogLevel::kWarn:
      return {"warn", "\x1b[33m"};
    case LogLevel::kError:
      break;
  }
  return {"error", "\x1b[31m"};
}

// A JSON string, quotes included: escapes control bytes and replaces what is
// not UTF-8.
std::string JsonString(std::string_view text) {
  return http::JsonText(text.substr(0, kMaxLogValue));
}

bool IsNumber(std::string_view key, std::string_view value) {
  const std::string_view digits =
      value.starts_with('-') ? value.substr(1) : value;
  return key.ends_with("Ms") && !digits.empty() && digits.size() <= 18 &&
         std::ranges::all_of(digits, IsDigit);
}

// Bare where it can be read back by splitting at spaces; else as in JSON.
std::string TextValue(std::string_view value) {
  const bool bare = std::ranges::all_of(value, [](char c) {
    return c > 0x20 && c < 0x7f && c != '"' && c != '=';
  });
  return bare && value.size() <= kMaxLogValue ? std::string(value)
                                              : JsonString(value);
}

}  // namespace

void LogLines::Log(LogLevel level, WallTime when, const char* message,
                   const LogFields& fields) const {
  if (!Enabled(level)) return;
  const bool json = format_ == LogFormat::kJson;
  const auto [name, color] = TextOf(level);
  const std::string time = FormatMicroTime(when);
  std::string line;
  if (json) {
    line = R"({"ts":")" + time + R"(","level":")" + name + R"(","msg":)" +
           JsonString(message);
  } else if (color_) {
    line = "\x1b[2m" + time + "\x1b[0m " + name + " " + color + message +
           "\x1b[0m";
  } else {
    line = time + " " + name + " " + message;
  }
  for (const auto& [key, value] : fields) {
    if (value.empty()) continue;
    if (json) {
      line += "," + JsonString(key) + ":";
      line += IsNumber(key, value) ? value : JsonString(value);
    } else {
      line += std::string(" ") + key + "=" + TextValue(value);
    }
  }
  write_(line + (json ? "}\n" : "\n"));
}

}  // namespace tenure::telemetry
