#include "sidecar/support/http/request_parser.h"

#include <boost/asio/buffer.hpp>
#include <boost/beast/core/string.hpp>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/optional/optional.hpp>
#include <cstdint>

#include "sidecar/support/base/check.h"

namespace tenure::http {
namespace {

namespace beast = boost::beast;
using boost::beast::iequals;
using boost::beast::string_view;

void Assign(string_view from, std::string* to) {
  to->assign(from.data(), from.size());
}

// Hands the fields that matter to a Request.
class FieldSink : public beast::http::basic_parser<true> {
 public:
  FieldSink(Request* request, const RequestLimits& limits) : request_(request) {
    eager(true);
    header_limit(limits.header_bytes);
    body_limit(limits.body_bytes);
  }

 private:
  using ErrorCode = boost::beast::error_code;

  void on_request_impl(beast::http::verb, string_view method,
                       string_view target, int version, ErrorCode&) override {
    Assign(method, &request_->method);
    request_->http11 = version == 11;
    Assign(target, &request_->target);
  }

  void on_response_impl(int, string_view, int, ErrorCode&) override {}

  void on_field_impl(beast::http::field name, string_view text,
                     string_view value, ErrorCode&) override {
    // Ignore the fields after a chunked body: they must not change the host.
    if (is_header_done()) return;
    if (name == beast::http::field::host) {
      ++request_->host_fields;
      Assign(value, &request_->host);
    } else if (name == beast::http::field::accept) {
      if (!request_->accept.empty()) request_->accept += ',';
      request_->accept.append(value.data(), value.size());
    } else if (name == beast::http::field::content_type) {
      Assign(value, &request_->content_type);
    } else if (name == beast::http::field::origin) {
      request_->has_origin = true;
    } else if (name == beast::http::field::expect) {
      const bool known = iequals(value, "100-continue");
      request_->expects_continue |= known;
      request_->expects_other |= !known;
    } else if (name == beast::http::field::unknown) {
      request_->AddCustomField({text.data(), text.size()},
                               {value.data(), value.size()});
    }
  }

  void on_header_impl(ErrorCode&) override {
    request_->keep_alive = keep_alive();
  }

  void on_body_init_impl(const boost::optional<std::uint64_t>&,
                         ErrorCode&) override {}

  std::size_t on_body_impl(string_view body, ErrorCode&) override {
    request_->body.append(body.data(), body.size());
    return body.size();
  }

  void on_chunk_header_impl(std::uint64_t, string_view, ErrorCode&) override {}

  std::size_t on_chunk_body_impl(std::uint64_t, string_view body,
                                 ErrorCode&) override {
    request_->body.append(body.data(), body.size());
    return body.size();
  }

  void on_finish_impl(ErrorCode&) override {}

  Request* const request_;
};

std::string AtMost(const std::string& part, std::size_t bytes) {
  return "expected a " + part + " of at most " + std::to_string(bytes / 1024) +
         " KiB, found a larger one";
}

void SetRefusal(const boost::beast::error_code& error,
                const RequestLimits& limits,
                RequestParser::Progress* progress) {
  progress->state = RequestParser::State::kBad;
  if (error == beast::http::error::header_limit) {
    progress->status = 431;
    progress->message = AtMost("header", limits.header_bytes);
  } else if (error == beast::http::error::body_limit) {
    progress->status = 413;
    progress->message = AtMost("body", limits.body_bytes);
  } else if (error == beast::http::error::bad_version) {
    progress->status = 505;
    progress->message = "expected HTTP/1.1 or HTTP/1.0, found another version";
  } else {
    progress->status = 400;
    progress->message = "expected an HTTP/1.1 request, found something else";
  }
}

}  // namespace

class RequestParser::BeastParser {
 public:
  boost::optional<FieldSink> sink;
};

RequestParser::RequestParser(const RequestLimits& limits)
    : limits_(limits), parser_(std::make_unique<BeastParser>()) {}
RequestParser::~RequestParser() = default;

void RequestParser::Begin(Request* request) {
  request->Clear();
  parser_->sink.emplace(request, limits_);
}

RequestParser::Progress RequestParser::Put(std::string_view bytes) {
  CHECK(parser_->sink.has_value());
  FieldSink& sink = *parser_->sink;
  Progress progress;
  // An assertion in Beast 1.74 fails on a part of the last chunk, "0\r\n\r\n".
  progress.header_done = sink.is_header_done();
  if (progress.header_done && sink.chunked() && bytes.size() < 5 &&
      bytes.starts_with('0')) {
    return progress;
  }
  boost::beast::error_code error;
  progress.consumed =
      sink.put(boost::asio::const_buffer(bytes.data(), bytes.size()), error);
  progress.header_done = sink.is_header_done();
  if (error && error != beast::http::error::need_more) {
    SetRefusal(error, limits_, &progress);
  } else if (sink.is_done()) {
    progress.state = State::kDone;
  }
  return progress;
}

}  // namespace tenure::http
