// GroupGrants: passes requests for locks and shards to the group's loop, and
// turns its replies into those of the local API.
//
// Thread safety: the server's thread only.
#ifndef TENURE_SERVER_GROUP_GRANTS_H_
#define TENURE_SERVER_GROUP_GRANTS_H_

#include <string>
#include <utility>

#include "sidecar/daemon/server/grant_source.h"
#include "sidecar/kubernetes/ports/group_port.h"
#include "sidecar/support/http/server.h"

namespace tenure::server {

class GroupGrants : public GrantSource {
 public:
  // `port` is null if the sidecar is in no group.
  GroupGrants(GroupPort* port, std::string group, http::Poster post,
              std::string name_space = "")
      : port_(port),
        group_(std::move(group)),
        post_(std::move(post)),
        name_space_(std::move(name_space)) {}

  void Acquire(const std::string& grant, const Call& call, Done done) override;
  void Query(const std::string& grant, Duration wait, Done done) override;
  void Unlock(const std::string& grant, int code, bool release,
              Done done) override;
  void Abandon(const std::string& grant, bool told) override;

  // As Unlock, for the grant of a scheduled job.
  void EndAttempt(const GrantParameters& unlock, Done done);
  // As Query, with the shards of a worker.
  void QueryShards(const std::string& grant, Duration wait, Done done);
  // The view, for people.
  void ChangeHold(const std::string& grant, const group::HoldLimits& hold,
                  Done done);
  void ReportResult(const GrantParameters& result, Done done);
  void List(Done done);

 private:
  void SubmitUnlock(group::Call call, bool of_run, Done done);
  void Submit(group::Call call, Done done);

  GroupPort* const port_;
  const std::string group_;
  const http::Poster post_;
  const std::string name_space_;
};

}  // namespace tenure::server

#endif  // TENURE_SERVER_GROUP_GRANTS_H_
