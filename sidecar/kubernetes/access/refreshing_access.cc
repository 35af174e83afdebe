#include "sidecar/kubernetes/access/refreshing_access.h"

#include <netdb.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <algorithm>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <thread>
#include <utility>

#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/signals.h"

namespace tenure::access {
namespace {

constexpr std::size_t kMaxAddresses = 8;
constexpr std::chrono::milliseconds kShortestRetry{100};

struct FreeAddresses {
  void operator()(addrinfo* list) const { ::freeaddrinfo(list); }
};

// What tells one version of a file from the next; Kubernetes swaps a symbolic
// link, which changes what stat finds behind it.
struct FileMark {
  std::uint64_t device = 0;
  std::uint64_t inode = 0;
  std::int64_t size = -1;
  std::int64_t seconds = 0;
  std::int64_t nanoseconds = 0;

  friend bool operator==(const FileMark&, const FileMark&) = default;
};

FileMark MarkOf(const std::string& path) {
  struct stat status = {};
  if (::stat(path.c_str(), &status) != 0) return FileMark{};
  return FileMark{status.st_dev, status.st_ino, status.st_size,
                  status.st_mtim.tv_sec, status.st_mtim.tv_nsec};
}

std::vector<FileMark> MarksOf(const std::vector<std::string>& files) {
  std::vector<FileMark> marks;
  marks.reserve(files.size());
  for (const std::string& file : files) marks.push_back(MarkOf(file));
  return marks;
}

const std::string& Dialled(const ApiAccess& access) {
  return access.proxy_host.empty() ? access.host : access.proxy_host;
}

// Everything that a new connection would be made with, but not the addresses.
bool SameEndpoint(const ApiAccess& a, const ApiAccess& b) {
  return a.tls == b.tls && a.host == b.host && a.port == b.port &&
         a.verify_name == b.verify_name && a.insecure == b.insecure &&
         a.ca_pem == b.ca_pem && a.client_cert_pem == b.client_cert_pem &&
         a.client_key_pem == b.client_key_pem && a.proxy_host == b.proxy_host &&
         a.proxy_port == b.proxy_port && a.socks_login == b.socks_login &&
         a.proxy_authorization == b.proxy_authorization;
}

// Shared with the thread, which may outlive the source while it is blocked.
class Refresher {
 public:
  Refresher(std::unique_ptr<AccessLoader> loader, HostResolver resolver,
            const RefreshPace& pace)
      : loader_(std::move(loader)),
        resolver_(std::move(resolver)),
        pace_(pace) {}

  // Called by the refresher thread, or by its creator before the thread starts.
  Result<void> Reload(bool renew);
  void Run();

  std::shared_ptr<const ApiAccess> Current() const {
    const std::lock_guard lock(mutex_);
    return current_;
  }

  void Refresh(bool renew) {
    const std::lock_guard lock(mutex_);
    wanted_ = true;
    rejected_ = rejected_ || renew;
    if (renew) loader_->OnRejected();
    wake_.notify_one();
  }

  void OnFailure(const AccessSource::Report& report) {
    const std::lock_guard lock(mutex_);
    report_ = report;
  }

  // Returns whether the thread will end at once, and can be joined.
  bool Stop() {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
    wake_.notify_one();
    return !working_;
  }

 private:
  bool WaitForWork(bool* asked, bool* renew);
  std::chrono::milliseconds UntilExpiry(std::chrono::milliseconds most) const;
  bool Expiring() const;
  void Resolve(ApiAccess* access);
  void Publish(ApiAccess access);
  void ReportFirstFailure(const Result<void>& reloaded);

  const std::unique_ptr<AccessLoader> loader_;
  const HostResolver resolver_;
  const RefreshPace pace_;

  // The refresher thread only.
  LoadedAccess loaded_;
  std::vector<FileMark> marks_;
  int polls_since_resolution_ = 0;
  bool failing_ = false;

  mutable std::mutex mutex_;
  std::condition_variable wake_;
  std::shared_ptr<const ApiAccess> current_;
  AccessSource::Report report_;
  bool wanted_ = false;
  bool rejected_ = false;  // the current credentials got a 401
  bool stopped_ = false;
  bool working_ = false;
};

Result<void> Refresher::Reload(bool renew) {
  // Stat the files first, so that the next poll sees a change during Load.
  std::vector<FileMark> marks = MarksOf(loaded_.files);
  auto loaded = loader_->Load(renew);
  if (!loaded.has_value()) {
    if (const auto current = Current()) {
      ApiAccess access = *current;
      access.refresh_error = loaded.error().message;
      Resolve(&access);
      Publish(std::move(access));
    }
    return std::unexpected(loaded.error());
  }
  // If the list of files changed, the marks describe the wrong files. Clear
  // them, so that the next poll reloads.
  marks_ = loaded->files == loaded_.files ? std::move(marks)
                                          : std::vector<FileMark>{};
  loaded_ = *std::move(loaded);
  ApiAccess access = loaded_.access;
  // The replacement of an expiring token must not wait for DNS.
  if (const auto current = Current();
      loaded_.expires && current && Dialled(*current) == Dialled(access)) {
    access.addresses = current->addresses;
    Publish(access);
  }
  Resolve(&access);
  Publish(std::move(access));
  return {};
}

void Refresher::Resolve(ApiAccess* access) {
  polls_since_resolution_ = 0;
  const std::string& host = Dialled(*access);
  auto addresses = resolver_(host);
  if (addresses.has_value()) {
    access->addresses = *std::move(addresses);
    return;
  }
  // Keep the last resolved addresses while DNS fails.
  const auto current = Current();
  if (current != nullptr && Dialled(*current) == host) {
    access->addresses = current->addresses;
  }
  if (access->refresh_error.empty()) {
    access->refresh_error = addresses.error().message;
  }
}

void Refresher::Publish(ApiAccess access) {
  const std::lock_guard lock(mutex_);
  if (current_ != nullptr) {
    access.tls_serial =
        current_->tls_serial + (SameEndpoint(*current_, access) ? 0U : 1U);
    // A 401 for the previous credentials must not cause a second login.
    if (access.bearer_token != current_->bearer_token ||
        access.client_cert_pem != current_->client_cert_pem) {
      rejected_ = false;
    }
  }
  current_ = std::make_shared<const ApiAccess>(std::move(access));
}

void Refresher::ReportFirstFailure(const Result<void>& reloaded) {
  if (std::exchange(failing_, !reloaded) || reloaded) return;
  std::unique_lock lock(mutex_);
  const AccessSource::Report report = report_;
  lock.unlock();
  if (report) report(reloaded.error().message);
}

bool Refresher::Expiring() const {
  return loaded_.expires.has_value() &&
         os::ReadClocks().wall.since_epoch + kCredentialMargin >=
             loaded_.expires->since_epoch;
}

// How long to wait, at most `most`. A slow plugin gets the whole margin.
// Plugins may return their cached token until it expires, so also wake at that
// instant; after it, retry at growing intervals.
std::chrono::milliseconds Refresher::UntilExpiry(
    std::chrono::milliseconds most) const {
  using std::chrono::milliseconds;
  if (!loaded_.expires.has_value()) return most;
  const milliseconds left =
      std::chrono::ceil<milliseconds>(loaded_.expires->since_epoch) -
      std::chrono::floor<milliseconds>(os::ReadClocks().wall.since_epoch);
  if (left > kCredentialMargin) return std::min(most, left - kCredentialMargin);
  return std::min(most, left > milliseconds{0}
                            ? left
                            : std::max(-left / 2, kShortestRetry));
}

// False when it is time to end.
bool Refresher::WaitForWork(bool* asked, bool* renew) {
  std::unique_lock lock(mutex_);
  working_ = false;
  wake_.wait_for(lock, UntilExpiry(pace_.poll),
                 [this] { return wanted_ || stopped_; });
  *asked = std::exchange(wanted_, false);
  *renew = std::exchange(rejected_, false);
  if (stopped_) return false;
  working_ = true;
  return true;
}

void Refresher::Run() {
  bool renew = false;
  bool asked = false;
  while (WaitForWork(&asked, &renew)) {
    ++polls_since_resolution_;
    const bool unresolved = Current()->addresses.empty();
    if (asked || Expiring() || MarksOf(loaded_.files) != marks_) {
      // On failure Reload keeps the old credentials and sets refresh_error.
      ReportFirstFailure(Reload(renew));
    } else if (unresolved ||
               polls_since_resolution_ >= pace_.polls_per_resolution) {
      ApiAccess access = *Current();
      if (access.addresses.empty()) access.refresh_error.clear();
      Resolve(&access);
      Publish(std::move(access));
    }
    std::unique_lock lock(mutex_);
    working_ = false;
    if (asked) {
      wake_.wait_for(lock, UntilExpiry(pace_.spacing),
                     [this] { return stopped_; });
    }
  }
}

class RefreshingAccess : public AccessSource {
 public:
  explicit RefreshingAccess(std::shared_ptr<Refresher> refresher)
      : refresher_(std::move(refresher)) {
    const os::SignalsBlocked blocked;
    thread_ = std::thread([shared = refresher_] { shared->Run(); });
  }

  ~RefreshingAccess() override {
    if (refresher_->Stop()) {
      thread_.join();
    } else {
      thread_.detach();
    }
  }

  std::shared_ptr<const ApiAccess> Current() const override {
    return refresher_->Current();
  }
  void Refresh() override { refresher_->Refresh(/*renew=*/true); }
  void RefreshEndpoint() override { refresher_->Refresh(/*renew=*/false); }
  void OnFailure(const Report& report) override {
    refresher_->OnFailure(report);
  }

 private:
  const std::shared_ptr<Refresher> refresher_;
  std::thread thread_;
};

class Fixed : public AccessSource {
 public:
  explicit Fixed(ApiAccess access)
      : access_(std::make_shared<const ApiAccess>(std::move(access))) {}

  std::shared_ptr<const ApiAccess> Current() const override { return access_; }
  void Refresh() override {}

 private:
  const std::shared_ptr<const ApiAccess> access_;
};

}  // namespace

Result<std::vector<std::string>> ResolveHost(const std::string& host) {
  addrinfo hints = {};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* raw = nullptr;
  const int error = ::getaddrinfo(host.c_str(), nullptr, &hints, &raw);
  const std::unique_ptr<addrinfo, FreeAddresses> list(raw);
  std::vector<std::string> addresses;
  for (const addrinfo* entry = error == 0 ? list.get() : nullptr;
       entry != nullptr && addresses.size() < kMaxAddresses;
       entry = entry->ai_next) {
    char text[NI_MAXHOST];
    if (::getnameinfo(entry->ai_addr, entry->ai_addrlen, text, sizeof(text),
                      nullptr, 0, NI_NUMERICHOST) != 0) {
      continue;
    }
    if (std::find(addresses.begin(), addresses.end(), text) ==
        addresses.end()) {
      addresses.emplace_back(text);
    }
  }
  if (!addresses.empty()) return addresses;
  return Fail(ErrorCode::kUnavailable,
              "expected an address for the host " + host + ", found: " +
                  (error != 0 ? ::gai_strerror(error) : "no address") +
                  "; check the name and DNS");
}

std::unique_ptr<AccessSource> FixedAccess(ApiAccess access) {
  return std::make_unique<Fixed>(std::move(access));
}

Result<std::unique_ptr<AccessSource>> NewRefreshingAccess(
    std::unique_ptr<AccessLoader> loader, HostResolver resolver,
    const RefreshPace& pace) {
  auto refresher =
      std::make_shared<Refresher>(std::move(loader), std::move(resolver), pace);
  if (auto loaded = refresher->Reload(/*renew=*/false); !loaded.has_value()) {
    return std::unexpected(loaded.error());
  }
  return std::make_unique<RefreshingAccess>(std::move(refresher));
}

}  // namespace tenure::access
