// What a reader sends to the local listeners.
#include <string>
#include <vector>

#include "sidecar/core/authority/kernel/generation.h"
#include "sidecar/daemon/server/routes.h"
#include "sidecar/support/http/message.h"
#include "sidecar/support/http/request_parser.h"
#include "tests/fuzz/expect.h"
#include "tests/fuzz/targets.h"

namespace tenure::fuzz {
namespace {

using http::Request;
using http::RequestParser;
using server::Route;
using server::Surface;

struct Parsed {
  Request request;
  RequestParser::Progress progress;
  std::size_t consumed = 0;
};

// As a connection does it: what was not consumed is put again with what came
// after it.
Parsed ParseInPieces(std::string_view bytes, std::size_t piece) {
  Parsed parsed;
  RequestParser parser;
  parser.Begin(&parsed.request);
  std::size_t end = 0;
  while (parsed.progress.state == RequestParser::State::kMore &&
         end < bytes.size()) {
    end = std::min(end + piece, bytes.size());
    const std::string_view given =
        bytes.substr(parsed.consumed, end - parsed.consumed);
    parsed.progress = parser.Put(given);
    Expect(parsed.progress.consumed <= given.size(),
           "no more is consumed than was put");
    parsed.consumed += parsed.progress.consumed;
  }
  return parsed;
}

bool SameRequest(const Request& a, const Request& b) {
  return a.method == b.method && a.target == b.target && a.accept == b.accept &&
         a.content_type == b.content_type && a.host == b.host &&
         a.body == b.body && a.host_fields == b.host_fields &&
         a.http11 == b.http11 && a.keep_alive == b.keep_alive &&
         a.has_origin == b.has_origin &&
         a.expects_continue == b.expects_continue &&
         a.expects_other == b.expects_other;
}

bool IsControl(Route route) {
  return route == Route::kWork || route == Route::kDone ||
         route == Route::kRelease || route == Route::kRun ||
         route == Route::kFloor;
}

bool IsProbe(Route route) {
  return route == Route::kStartup || route == Route::kDecided ||
         route == Route::kLive || route == Route::kReady ||
         route == Route::kMetrics;
}

void ExpectRefusal(const http::Reply& reply) {
  Expect(reply.status >= 400 && reply.status < 500, "a refusal is a 4xx",
         reply.body);
  Expect(reply.body.ends_with('\n'), "a body ends with a newline", reply.body);
  ExpectOneLine(std::string_view(reply.body).substr(0, reply.body.size() - 1));
  Expect((reply.status == 405) == (reply.allow != nullptr),
         "405 names what is allowed");
}

void ExpectPlan(const server::Call& call, const Request& request,
                Surface surface, std::size_t leases) {
  Expect(surface == Surface::kControl || !IsControl(call.route),
         "S10: only the control socket takes control requests");
  Expect((surface == Surface::kProbe) == IsProbe(call.route),
         "probes are answered on the probe port alone");
  Expect(!request.has_origin, "no browser is answered");
  Expect(request.host_fields == 1 || !request.http11, "one Host");
  Expect(!call.lease || *call.lease < leases, "a lease that there is");
  Expect(call.generation >= 0 && call.generation <= kMaxGeneration,
         "a generation within its range");
  Expect(!IsControl(call.route) ||
             ((call.generation > 0 || call.route == Route::kFloor) &&
              request.method == "POST" && call.lease),
         "a control request is a POST with lease and generation");
  Expect((call.answerer == server::Answerer::kLoop) ==
             (call.fresh || IsControl(call.route)),
         "only what must waits for the loop");
}

}  // namespace

// The first byte says how the rest is cut into pieces.
void LocalHttp(std::string_view bytes) {
  if (bytes.empty()) return;
  const std::size_t piece = 1 + static_cast<unsigned char>(bytes[0]) % 64;
  bytes.remove_prefix(1);
  // More than a buffer holds.
  if (bytes.size() > http::RequestLimits().header_bytes) return;
  const Parsed whole = ParseInPieces(bytes, bytes.size());
  const Parsed pieces = ParseInPieces(bytes, piece);
  // Cut, a header that is bad and has no end is refused when it ends.
  const bool refused_later =
      whole.progress.state == RequestParser::State::kBad &&
      pieces.progress.state == RequestParser::State::kMore &&
      ParseInPieces(std::string(bytes) + "\r\n\r\n", piece).progress.state ==
          RequestParser::State::kBad;
  Expect(refused_later || whole.progress.state == pieces.progress.state,
         "how the bytes are cut does not change the outcome");
  const Request& request = whole.request;
  Expect(request.body.size() <= http::RequestLimits().body_bytes,
         "a body is bounded");
  if (whole.progress.state == RequestParser::State::kBad) {
    ExpectOneLine(whole.progress.message);
    Expect(whole.progress.status >= 400, "what is bad has a status");
  }
  if (whole.progress.state != RequestParser::State::kDone) return;
  Expect(SameRequest(request, pieces.request), "nor the request");
  Expect(whole.consumed == pieces.consumed, "nor where it ends");
  const std::vector<std::string> one{"billing"};
  const std::vector<std::string> several{"billing", "reports"};
  for (const Surface surface : {Surface::kStatusUnix, Surface::kStatusTcp,
                                Surface::kControl, Surface::kProbe}) {
    for (const auto* leases : {&one, &several}) {
      const auto call = server::Resolve(request, surface, *leases);
      if (call) {
        ExpectPlan(*call, request, surface, leases->size());
      } else {
        ExpectRefusal(call.error());
      }
    }
  }
}

}  // namespace tenure::fuzz
