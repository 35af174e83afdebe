#include "sidecar/daemon/report/run_write_driver.h"

#include <expected>
#include <memory>
#include <optional>
#include <utility>

#include "sidecar/daemon/report/report_thread.h"
#include "sidecar/kubernetes/kube/api_client.h"
#include "sidecar/kubernetes/kube/api_session.h"
#include "sidecar/kubernetes/kube/http_outcome.h"
#include "sidecar/support/http/status_codes.h"
#include "sidecar/support/os/clock.h"

namespace tenure::report {
namespace {

constexpr int kMostConflicts = 8;

// Its pending callback keeps it alive, so the connection closes after the
// write.
class RunWriteDriver : public std::enable_shared_from_this<RunWriteDriver> {
 public:
  RunWriteDriver(AttemptsWrite write, access::AccessSource* access,
                 std::string user_agent, Duration timeout, RunWriteDone done)
      : write_(std::move(write)),
        access_(access),
        user_agent_(std::move(user_agent)),
        timeout_(timeout),
        done_(std::move(done)),
        session_(ReportContext(), access, timeout) {}

  void Begin() { Schedule(write_.Begin()); }

 private:
  void Schedule(AttemptsWrite::Request request) {
    current_ = std::move(request);
    timer_.RunAfter(current_.delay,
                    [self = shared_from_this()] { self->Send(); });
  }

  void Send() {
    sent_ = os::ReadClocks().instant;
    session_.Send(kube::ApiRequestText(
                      kube::WithTimeout(std::move(current_.request), timeout_),
                      *access_->Current(), user_agent_),
                  [self = shared_from_this()](kube::HttpOutcome outcome) {
                    self->OnOutcome(std::move(outcome));
                  });
  }

  void OnOutcome(kube::HttpOutcome outcome) {
    const Moment now = os::ReadClocks();
    const std::optional<ErrorCode> temporary = TemporaryCode(outcome);
    AttemptsWrite::Step step =
        write_.Next({kube::ResponseBody(current_.action, std::move(outcome)),
                     LongestElapsed(sent_, now.instant)});
    if (step && step->has_value()) return Schedule(std::move(**step));
    if (step) return done_({});
    if (step.error().code == ErrorCode::kConflict) {
      if (++conflicts_ < kMostConflicts) return Begin();
    }
    if (temporary) step.error().code = *temporary;
    done_(std::unexpected(step.error()));
  }

  AttemptsWrite write_;
  access::AccessSource* const access_;
  const std::string user_agent_;
  const Duration timeout_;
  const RunWriteDone done_;
  kube::ApiSession session_;
  Timer timer_;
  AttemptsWrite::Request current_;
  Instant sent_;
  int conflicts_ = 0;
};

}  // namespace

std::optional<ErrorCode> TemporaryCode(const kube::HttpOutcome& outcome) {
  if (!outcome || outcome->status < 400) return std::nullopt;
  if (outcome->has_retry_after) return ErrorCode::kThrottled;
  if (http::MayPass(outcome->status)) return ErrorCode::kUnavailable;
  return std::nullopt;
}

void DriveRunWrite(AttemptsWrite write, access::AccessSource* access,
                   std::string user_agent, Duration timeout,
                   RunWriteDone done) {
  std::make_shared<RunWriteDriver>(
      std::move(write), access, std::move(user_agent), timeout, std::move(done))
      ->Begin();
}

}  // namespace tenure::report
