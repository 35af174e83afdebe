// What the local API sees of a caller that wants a run.
//
// Thread safety: values.
#ifndef TENURE_STATUS_RUN_EVENT_H_
#define TENURE_STATUS_RUN_EVENT_H_

#include <string>

namespace tenure::status {

struct RunEvent {
  enum class Kind {
    kWaits,
    kLeft,  // without having started; it may ask again
    kStarted,
    kEnded,  // or it needs no run, because that is recorded as done
  };

  Kind kind = Kind::kWaits;
  std::string caller;  // the id of its exec or grant
  // The rest is not needed for kEnded.
  std::string lease;  // empty: by key
  std::string key;
  std::string id;
  std::string cause;  // why it cannot start; may be empty
};

}  // namespace tenure::status

#endif  // TENURE_STATUS_RUN_EVENT_H_
