#include "control_socket.h"

#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <string>
#include <utility>

#include "demand.h"
#include "grant.h"
#include "http_exchange.h"
#include "sidecar.h"
#include "waiter.h"

namespace tenure {
namespace {

constexpr std::chrono::seconds kNoSidecar(30);  // as in `tenure exec`
// An attempt that took this long had a connection.
constexpr std::chrono::seconds kConnected(2);
constexpr const char* kPodFolder = "/run/tenure-control";
constexpr const char* kRemedy =
    "in a pod, add the annotation tenure.dev/control; elsewhere start "
    "`tenure run` or set TENURE_CONTROL_SOCKET";

// Where `tenure exec` looks for it.
std::string UsualControlSocket() {
  const std::string instance = Variable("TENURE_INSTANCE", "");
  const std::string file =
      instance.empty() ? "/control.sock" : "/control-" + instance + ".sock";
  const std::string home = Variable("HOME", "");
  const std::string state =
      Variable("XDG_STATE_HOME", home.empty() ? "" : home + "/.local/state");
  const std::string folder =
      Variable("XDG_RUNTIME_DIR", geteuid() == 0 ? "" : state);
  const bool in_pod = !Variable("KUBERNETES_SERVICE_HOST", "").empty();
  if (in_pod || folder.empty()) return kPodFolder + file;
  return folder + "/tenure" + file;
}

std::string NoSocket(const std::string& path) {
  return "no control socket at " + path + ": " + kRemedy;
}

// Advises the annotation only if nothing shows that it is in effect.
std::string SilenceRemedy(const std::string& path, const std::string& why) {
  const bool named = why.find(path) != std::string::npos;
  if (access(path.c_str(), F_OK) != 0 &&
      path.substr(0, path.rfind('/')) != kPodFolder) {
    return named ? kRemedy : NoSocket(path);
  }
  if (named) return "the sidecar has crashed or is restarting: see its log";
  return "the sidecar at " + path + " is frozen or overloaded: see its log";
}

// "" if waiting may help.
std::string SetupError(const std::string& path, const Refusal& refusal) {
  if (refusal.Temporary() && refusal.reason != "forbidden") return "";
  if (refusal.status != 0) return refusal.why;
  if (access(path.c_str(), W_OK) != 0 && errno == EACCES) {
    return "permission denied (set the pod's fsGroup); " + NoSocket(path);
  }
  const std::string folder = path.substr(0, path.rfind('/') + 1);
  return access(folder.c_str(), F_OK) == 0 ? "" : NoSocket(path);
}

}  // namespace

std::string ControlSocket(std::string given) {
  if (!given.empty()) return given;
  return Variable("TENURE_CONTROL_SOCKET", UsualControlSocket());
}

ControlResult AcquireOnControl(const std::string& socket,
                               const ControlRequest& request,
                               std::chrono::milliseconds timeout,
                               const std::atomic<bool>* stop) {
  if (socket == "none") return {{}, NoSocket(socket), true};
  const std::string path =
      socket.find('/') == std::string::npos ? "./" + socket : socket;
  std::string error;
  BootTime tried = SinceBoot();
  BootTime connected = tried;
  const auto retry = [&](const Refusal& refusal) {
    const bool may_pass = refusal.status == 0 || refusal.reason == "forbidden";
    if (request.restarting && may_pass) return true;
    const BootTime now = SinceBoot();
    if (refusal.status != 0 || now - tried > kConnected) connected = now;
    tried = now;
    error = SetupError(path, refusal);
    return request.final_reasons.count(refusal.reason) == 0 && error.empty() &&
           now - connected < kNoSidecar;
  };
  Waiter waiter(path, request.demand, stop);
  Grant::Result acquired = Grant::Acquire(waiter, timeout, retry);
  if (acquired.grant) return {std::move(acquired), ""};
  if (!error.empty()) return {std::move(acquired), std::move(error), true};
  std::string why = request.failure + ": " + acquired.refusal.why;
  const Refusal& refusal = acquired.refusal;
  if (stop != nullptr && *stop) {
    why = request.failure + ": the wait was stopped";
  } else if (refusal.status == 0) {
    why += "; " + SilenceRemedy(path, why);
  } else if (refusal.reason == "busy" || refusal.reason == "standby") {
    why += "; " + request.demand.Remedy();
  }
  return {std::move(acquired), std::move(why)};
}

}  // namespace tenure
