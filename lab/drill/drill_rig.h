// DrillRig: what a drill is played on: a folder, a store, an API server, the
// contenders, and all that was seen of them.
//
// Thread safety: the main thread of a process that has no other: it forks.
// Invariants: with it every process that it started ends, and its folder goes,
// however it comes to its end. Where a step cannot be done it throws
// DrillEnded.
#ifndef TENURE_LAB_DRILL_DRILL_RIG_H_
#define TENURE_LAB_DRILL_DRILL_RIG_H_

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lab/drill/contender.h"
#include "lab/drill/event.h"
#include "lab/drill/line_stream.h"
#include "lab/drill/options.h"
#include "lab/drill/server.h"
#include "lab/drill/store_client.h"
#include "sidecar/exec/process/boot_timer.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/os/signals.h"

namespace tenure::drill {

class DrillRig {
 public:
  // `drill` names the lease and the resource.
  DrillRig(const DrillOptions& options, const std::string& drill,
           os::SignalSource* signals);
  ~DrillRig();
  DrillRig(const DrillRig&) = delete;
  DrillRig& operator=(const DrillRig&) = delete;

  // "pod-a", "pod-b", ...: of the contenders, as they are added.
  static const char* NameOf(std::size_t number);

  // The store, emptied, and the API server.
  void Open();
  // One more. `relayed`: it reaches the API server through a relay.
  Contender* Add(
      bool relayed, const std::vector<std::string>& run_flags,
      const std::vector<std::pair<std::string, std::string>>& environment);
  // Ends the work and releases, so that nothing is left held.
  void Close();

  // Lets things happen until `reached`. Throws DrillEnded after `limit`, or
  // once nothing more will come of it; interrupted() tells if a person wanted
  // the end.
  void Until(const std::string& what, Duration limit,
             const std::function<bool()>& reached);
  void Wait(Duration time);
  int interrupted() const { return interrupted_; }  // the signal; 0: none

  void Say(DrillEventKind kind, const std::string& who,
           const std::string& text);
  void Freeze(Contender* contender);
  void ResumeGuards(Contender* contender);
  // Its writer stops itself where `order` (writer.h) says. The id of that
  // write, or "" if the writer ended first. REQUIRES: it has a writer.
  std::string HoldWriter(Contender* contender, const char* order);
  // Whether the adapter can pause a write before its commit. Empties the store.
  bool StoreCanPause();
  // A question of the drill's own. `resource` is filled in.
  StoreAnswer AskStore(StoreRequest request);
  // `event.at` is filled in.
  void RecordNow(DrillEvent event);

  pid_t WriterOf(const std::string& who) const;  // 0: none is connected
  const std::vector<DrillEvent>& events() const { return events_; }
  std::vector<std::unique_ptr<Contender>>& contenders() { return contenders_; }
  DrillServer& server() { return server_; }
  const DrillOptions& options() const { return options_; }
  const std::string& lease() const { return lease_; }
  const std::string& folder() const { return folder_; }
  Duration Now() const;  // since the drill began

 private:
  struct Correspondent {
    LineStream line;
    DrillEvent started;
  };

  void OpenStore();
  void TryUntil(const std::string& what, const std::function<bool()>& reached);
  void Pump(Duration most);
  void Listen();
  void TakeNews(Correspondent* from);
  void HearSignals();
  void Record(DrillEvent event);
  Duration SinceStart(Duration boot) const;

  const DrillOptions& options_;
  const std::string lease_;
  os::SignalSource* const signals_;
  const Instant start_;
  std::string folder_;
  DrillServer server_;
  StoreCommand store_command_;
  std::unique_ptr<StoreClient> store_;  // the drill's own connection
  os::Descriptor listener_;
  exec::BootTimer timer_;
  Deadline look_at_;  // when the sidecars are asked again
  std::vector<Correspondent> correspondents_;
  std::vector<std::unique_ptr<Contender>> contenders_;
  std::vector<DrillEvent> events_;
  std::string trouble_;
  int interrupted_ = 0;
};

}  // namespace tenure::drill

#endif  // TENURE_LAB_DRILL_DRILL_RIG_H_
