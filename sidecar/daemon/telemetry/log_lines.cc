#include "sidecar/daemon/telemetry/log_lines.h"

// spdlog's own name for the fourth level is "warning".
#define SPDLOG_LEVEL_NAMES \
  {"trace", "debug", "info", "warn", "error", "critical", "off"}

#include <spdlog/logger.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>

#include <algorithm>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::telemetry {
namespace {

struct LevelStyle {
  spdlog::level::level_enum level;
  const char* color;
};

LevelStyle StyleOf(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return {spdlog::level::debug, "\x1b[2m"};
    case LogLevel::kInfo:
      return {spdlog::level::info, "\x1b[32m"};
    case LogLevel::kWarn:
      return {spdlog::level::warn, "\x1b[33m"};
    case LogLevel::kError:
      break;
  }
  return {spdlog::level::err, "\x1b[31m"};
}

// %v is the message with its fields, already escaped.
std::string LinePattern(LogFormat format, bool color) {
  const std::string time = "%Y-%m-%dT%H:%M:%S.%fZ";
  if (format == LogFormat::kJson) {
    return R"({"ts":")" + time + R"(","level":"%l","msg":%v})";
  }
  return (color ? "\x1b[2m" + time + "\x1b[0m" : time) + " %l %v";
}

// spdlog's stderr sinks block when the reader stalls, and its asynchronous
// logger then cannot be flushed or stopped within a time limit.
class LineSink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  explicit LineSink(LogLines::Write write) : write_(std::move(write)) {}

 private:
  void sink_it_(const spdlog::details::log_msg& message) override {
    spdlog::memory_buf_t line;
    formatter_->format(message, line);
    write_(std::string_view(line.data(), line.size()));
  }
  void flush_() override {}

  const LogLines::Write write_;
};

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

LogLines::LogLines(LogFormat format, LogLevel level, bool color, Write write)
    : format_(format),
      color_(color),
      logger_(std::make_unique<spdlog::logger>(
          "tenure", std::make_shared<LineSink>(std::move(write)))) {
  logger_->set_level(StyleOf(level).level);
  logger_->set_pattern(LinePattern(format, color),
                       spdlog::pattern_time_type::utc);
  // S13: the default error handler writes to stderr on the caller's thread.
  logger_->set_error_handler([](const std::string&) {});
}

LogLines::~LogLines() = default;

bool LogLines::Enabled(LogLevel level) const {
  return logger_->should_log(StyleOf(level).level);
}

void LogLines::Log(LogLevel level, WallTime when, const char* message,
                   const LogFields& fields) const {
  if (!Enabled(level)) return;
  const bool json = format_ == LogFormat::kJson;
  const LevelStyle style = StyleOf(level);
  std::string line = json ? JsonString(message) : message;
  if (color_ && !json) line = style.color + line + "\x1b[0m";
  for (const auto& [key, value] : fields) {
    if (value.empty()) continue;
    if (json) {
      line += "," + JsonString(key) + ":";
      line += IsNumber(key, value) ? value : JsonString(value);
    } else {
      line += std::string(" ") + key + "=" + TextValue(value);
    }
  }
  logger_->log(spdlog::log_clock::time_point(when.since_epoch), {}, style.level,
               line);
}

}  // namespace tenure::telemetry
