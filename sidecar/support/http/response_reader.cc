#include "sidecar/support/http/response_reader.h"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/optional/optional.hpp>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <utility>

namespace tenure::http {
namespace {

namespace beast = boost::beast;
using beast::string_view;

constexpr std::uint64_t kMaxBody = 1 << 20;

std::unexpected<Error> TooLarge() {
  return Fail(ErrorCode::kInvalidArgument, "the answer is larger than allowed");
}

}  // namespace

class ResponseReader::Parser : public beast::http::basic_parser<false> {
 public:
  Parser(std::size_t max_head, bool head_only) {
    eager(!head_only);
    skip(head_only);
    header_limit(static_cast<std::uint32_t>(max_head));
    // Disable Beast's limit: it also counts bytes that the caller has taken, so
    // an endless stream would exceed any value.
    body_limit(std::numeric_limits<std::uint64_t>::max());
  }

  int status = 0;
  std::string body;
  std::optional<std::string> retry_after;
  std::string location;
  std::string date;

 private:
  using Code = beast::error_code;

  void on_request_impl(beast::http::verb, string_view, string_view, int,
                       Code&) override {}
  void on_response_impl(int code, string_view, int, Code&) override {
    status_line_ = code;
  }
  void on_field_impl(beast::http::field field, string_view, string_view value,
                     Code&) override {
    if (field == beast::http::field::retry_after) {
      retry_after.emplace(value.data(), value.size());
    } else if (field == beast::http::field::location) {
      location.assign(value.data(), value.size());
    } else if (field == beast::http::field::date) {
      date.assign(value.data(), value.size());
    }
  }
  void on_header_impl(Code&) override { status = status_line_; }
  void on_body_init_impl(const boost::optional<std::uint64_t>& length,
                         Code& error) override {
    if (length && *length > kMaxBody) error = beast::http::error::body_limit;
  }
  std::size_t on_body_impl(string_view text, Code& error) override {
    if (body.size() + text.size() > kMaxBody) {
      error = beast::http::error::body_limit;
      return 0;
    }
    body.append(text.data(), text.size());
    return text.size();
  }
  void on_chunk_header_impl(std::uint64_t, string_view, Code&) override {}
  std::size_t on_chunk_body_impl(std::uint64_t, string_view text,
                                 Code& error) override {
    return on_body_impl(text, error);
  }
  void on_finish_impl(Code&) override {}

  int status_line_ = 0;
};

ResponseReader::ResponseReader(std::size_t max_head) : max_head_(max_head) {
  Begin();
}
ResponseReader::~ResponseReader() = default;

void ResponseReader::Begin(bool head_only) {
  parser_ = std::make_unique<Parser>(max_head_, head_only);
  unread_.clear();
}

Result<void> ResponseReader::Add(std::string_view bytes) {
  // Mostly nothing is left from before, and nothing has to be copied.
  if (!unread_.empty()) bytes = unread_.append(bytes);
  beast::error_code error;
  while (!bytes.empty() && !parser_->is_done() && !error) {
    // Wait for the whole last chunk; RequestParser::Put says why.
    if (parser_->chunked() && bytes.size() < 5 && bytes.starts_with("0\r\n"))
      break;
    const std::size_t used =
        parser_->put(boost::asio::buffer(bytes.data(), bytes.size()), error);
    if (used == 0) break;
    bytes.remove_prefix(used);
  }
  // Swapped, so that an idle connection keeps no buffer.
  if (bytes.size() != unread_.size()) std::string(bytes).swap(unread_);
  if (error == beast::http::error::header_limit ||
      error == beast::http::error::body_limit) {
    return TooLarge();
  }
  if (error && error != beast::http::error::need_more) {
    return Fail(ErrorCode::kInvalidArgument,
                "not an HTTP answer: " + error.message());
  }
  // Beast does not limit the size of a chunk header, so limit it here.
  if (!parser_->is_done() && unread_.size() > max_head_) return TooLarge();
  return {};
}

Result<void> ResponseReader::End() {
  if (!parser_->got_some()) {
    return Fail(ErrorCode::kInvalidArgument, "closed without an answer");
  }
  beast::error_code error;
  parser_->put_eof(error);
  if (!error) return {};
  return Fail(ErrorCode::kInvalidArgument,
              "closed in the middle of the answer");
}

int ResponseReader::status() const { return parser_->status; }
bool ResponseReader::done() const { return parser_->is_done(); }
bool ResponseReader::surplus() const { return !unread_.empty(); }
bool ResponseReader::keep_alive() const {
  return parser_->keep_alive() && !surplus();
}
std::string ResponseReader::TakeBody() {
  return std::exchange(parser_->body, {});
}
const std::optional<std::string>& ResponseReader::retry_after() const {
  return parser_->retry_after;
}
const std::string& ResponseReader::location() const {
  return parser_->location;
}
const std::string& ResponseReader::date() const { return parser_->date; }

}  // namespace tenure::http
