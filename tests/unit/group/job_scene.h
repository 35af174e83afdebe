// What tests of scheduled jobs do with a MemberScene.
#ifndef TENURE_TESTS_UNIT_GROUP_JOB_SCENE_H_
#define TENURE_TESTS_UNIT_GROUP_JOB_SCENE_H_

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "sidecar/core/group/job_record.h"
#include "sidecar/support/cron/job_spec.h"
#include "tests/unit/group/member_scene.h"

namespace tenure::group {

inline constexpr char kJobOfA[] = "g.job.a";

// The scene begins at a full minute.
class ScheduledJob : public testing::Test, public MemberScene {
 protected:
  ScheduledJob() { SetSchedule("@every 1m"); }

  void SetSchedule(const std::string& expression) {
    spec_.schedule = cron::Schedule::Parse(expression, "").value();
  }
  const Pending& Declare(const std::string& grant,
                         const std::string& key = "a") {
    Call call;
    call.verb = Call::Verb::kSchedule;
    call.grant = grant;
    call.key = key;
    call.job = std::make_shared<const cron::JobSpec>(spec_);
    call.wait = kForever;
    call.lapse = lapse_;
    call.confirms = confirms_;
    call.bound = bound_;
    call.error = start_error_;
    return Submit(call);
  }
  const Pending& Begin() {
    const Pending& reply = Declare("1");
    Pass(1min);
    TakeSent();
    TakeNotices();
    return reply;
  }
  const Pending& Report(int code, std::string error, bool withdrawn = false) {
    Call call;
    call.verb = Call::Verb::kUnlock;
    call.grant = "1";
    call.code = code;
    call.error = std::move(error);
    call.withdrawn = withdrawn;
    return Submit(call);
  }
  const JobRecord& Record() { return *server.objects.at(kJobOfA).job; }
  const JobResult& Newest() { return Record().results.at(0); }
  void Edit(const JobRecord& record) {
    Object lease = server.objects.at(kJobOfA);
    lease.job = std::make_shared<const JobRecord>(record);
    Put(lease);
  }

  cron::JobSpec spec_;
  Lapse lapse_ = Lapse::kNo;
  bool confirms_ = false;
  bool bound_ = false;
  std::string start_error_;
};

}  // namespace tenure::group

#endif  // TENURE_TESTS_UNIT_GROUP_JOB_SCENE_H_
