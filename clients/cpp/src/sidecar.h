// One sidecar and one of its leases: what a question is told, and when to ask
// again.
//
// Thread safety: a Sidecar may be shared by threads, Cues may not.
#ifndef TENURE_SIDECAR_H_
#define TENURE_SIDECAR_H_

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "http_exchange.h"
#include "shared_query.h"
#include "tenure/tenure.h"

namespace tenure {

// A sidecar that says nothing for so long is lost.
inline constexpr std::chrono::seconds kAnswerWithin(1);
// A signal handler cannot notify a waiter, so waits poll a stop flag.
inline constexpr std::chrono::milliseconds kCheckStopEvery(100);

// The digits right after `key`, if `end` follows them; else "". No JSON parser:
// a quote inside a JSON string is escaped, so no name that others chose can
// look like a key.
std::string Digits(const std::string& document, const std::string& key,
                   const char* end, std::size_t most);
// The string right after `key`, without backslashes, cut after `most`
// characters.
std::string Text(const std::string& document, const std::string& key,
                 std::size_t most);
// Cuts `document` at the start of each object, for lists of flat objects.
std::vector<std::string> Objects(const std::string& document);
// `otherwise` if the environment variable is unset or empty.
std::string Variable(const char* name, const std::string& otherwise);
// `line`: the method and the target.
std::string RequestText(const std::string& line, std::string headers);
// A wait that ends this late shows that this process was stalled.
inline constexpr std::chrono::milliseconds kStalled(100);
// Asks again if this process was stalled during `request`.
Claim Patiently(const std::function<Claim()>& request);

class Sidecar {
 public:
  // As Reader's, "" for what is not given.
  Sidecar(const std::string& lease, std::string address);

  // The answer to a request that starts after this call.
  // A hand-over waits for the validity of the last response, so a caller that
  // asks again anyway requests a short one.
  Claim Ask(const std::string& headers = "Tenure-Validity-Ms: 10000\r\n") const;

  // Gives a claim at once, then whenever something may have changed, until
  // `give` is false.
  void Follow(const std::function<bool(const Claim&)>& give) const;

  // An answer that is not understood is no authority.
  static Claim Read(const HttpAnswer& answer, BootTime asked,
                    const std::string& holder_field);

  const std::string& address() const { return address_; }
  const std::string& lease() const { return lease_; }

 private:
  friend class Cues;

  Claim Exchange(const std::string& headers) const;
  std::string Request(const std::string& path, std::string headers = "") const;

  std::string address_;
  std::string lease_;
  std::string query_;
};

// An event of /v1/watch is only a cue to ask, as it may be old; so is the end
// of the stream, which is opened again.
class Cues {
 public:
  // `sidecar` outlives this object.
  explicit Cues(const Sidecar* sidecar) : sidecar_(sidecar) {}
  ~Cues() { Close(); }

  // Until a cue comes, and not for longer.
  void Wait(BootTime at_most);

 private:
  void Close();

  const Sidecar* const sidecar_;
  std::optional<Connection> stream_;
  std::shared_ptr<SharedQuery> permit_;  // of stream_
  bool lost_ = false;
};

}  // namespace tenure

#endif  // TENURE_SIDECAR_H_
