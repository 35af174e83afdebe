#include "sidecar/support/cron/time_zone.h"

#include <absl/base/config.h>
#include <absl/time/internal/cctz/include/cctz/civil_time.h>
#include <absl/time/internal/cctz/include/cctz/time_zone.h>
#include <absl/time/internal/cctz/include/cctz/zone_info_source.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/cron/embedded_zones.h"

namespace tenure::cron {
namespace {

namespace cctz = absl::time_internal::cctz;
using ZoneSource = std::unique_ptr<cctz::ZoneInfoSource>;

constexpr std::size_t kMaxZoneName = 64;
// With this prefix, cctz reads the rest of a name as a path below TZDIR.
constexpr char kFromFile[] = "file:";

class EmbeddedSource final : public cctz::ZoneInfoSource {
 public:
  explicit EmbeddedSource(std::string_view file) : rest_(file) {}

  std::size_t Read(void* to, std::size_t size) override {
    size = rest_.copy(static_cast<char*>(to), size);
    rest_.remove_prefix(size);
    return size;
  }
  int Skip(std::size_t size) override {
    if (size > rest_.size()) return -1;
    rest_.remove_prefix(size);
    return 0;
  }

 private:
  std::string_view rest_;
};

const EmbeddedZone* FindEmbedded(std::string_view name) {
  for (const EmbeddedZone& zone : EmbeddedZones()) {
    if (name == zone.name) return &zone;
  }
  return nullptr;
}

ZoneSource OpenZone(
    const std::string& name,
    const std::function<ZoneSource(const std::string&)>& open_file) {
  if (name.starts_with(kFromFile)) return open_file(name);
  const EmbeddedZone* const zone = FindEmbedded(name);
  if (zone == nullptr) return nullptr;
  return std::make_unique<EmbeddedSource>(ZoneFile(*zone));
}

// Each part of an IANA name begins with a capital. That excludes paths, and
// other files of a zone folder, such as "localtime".
bool IsZoneName(std::string_view name) {
  char previous = '/';
  for (const char c : name) {
    const bool allowed = previous == '/'
                             ? c >= 'A' && c <= 'Z'
                             : IsNameCharacter(c) || c == '+' || c == '/';
    if (!allowed) return false;
    previous = c;
  }
  return previous != '/' && name.size() <= kMaxZoneName;
}

// "new_york", for "America/New York".
std::string CityOf(std::string_view name) {
  std::string city(name.substr(name.rfind('/') + 1));
  for (char& c : city) c = c == ' ' ? '_' : LowerCase(c);
  return city;
}

// The zone with the same city, or else with the most similar beginning of one.
std::string_view SimilarZone(std::string_view name) {
  const std::string city = CityOf(name);
  std::string_view best;
  std::ptrdiff_t longest = 3;
  for (const EmbeddedZone& zone : EmbeddedZones()) {
    const std::string other = CityOf(zone.name);
    if (other == city) return zone.name;
    const auto shared = std::ranges::mismatch(city, other).in1 - city.begin();
    if (shared > longest) {
      longest = shared;
      best = zone.name;
    }
  }
  return best;
}

std::unexpected<Error> InvalidZone(std::string_view name,
                                   const std::string& remedy) {
  return Fail(ErrorCode::kInvalidArgument,
              "expected an IANA time zone such as Europe/Berlin, found \"" +
                  OneLine(name, kMaxZoneName) + "\"; " + remedy);
}

std::unexpected<Error> UnknownZone(std::string_view name) {
  if (name == "Local" || name == "localtime") {
    return InvalidZone(name, "the local zone can differ between pods");
  }
  if (const std::string_view similar = SimilarZone(name); !similar.empty()) {
    return InvalidZone(name, "did you mean " + std::string(similar) + "?");
  }
  if (!IsZoneName(name)) return InvalidZone(name, "use the form Area/City");
  return InvalidZone(name, "if the zone is newer than tzdata " +
                               std::string(EmbeddedZonesVersion()) +
                               ", set TZDIR to a folder that has it");
}

bool IsZoneFile(const std::string& path) {
  struct stat status{};
  return ::stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode);
}

}  // namespace

struct TimeZone::Rules {
  cctz::time_zone zone;
};

// cctz remembers every name forever, also one that it could not load. So it
// gets only names that exist.
Result<TimeZone> TimeZone::Load(std::string_view name) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment.
  const char* const folder = std::getenv("TZDIR");
  const bool embedded = FindEmbedded(name) != nullptr;
  Rules rules{cctz::utc_time_zone()};
  if (name != "UTC" && folder != nullptr && *folder != '\0') {
    const std::string path = std::string(folder).append("/").append(name);
    const bool exists = IsZoneName(name) && IsZoneFile(path);
    if (!exists && !embedded) return UnknownZone(name);
    if (!exists ||
        !cctz::load_time_zone(kFromFile + std::string(name), &rules.zone)) {
      return Fail(ErrorCode::kInvalidArgument,
                  "expected a time zone file at " + OneLine(path, 200) +
                      "; correct TZDIR, or unset it to use the built-in zones");
    }
  } else if (!embedded ||
             !cctz::load_time_zone(std::string(name), &rules.zone)) {
    return UnknownZone(name);
  }
  TimeZone zone;
  zone.rules_ = std::make_shared<Rules>(rules);
  return zone;
}

std::chrono::local_seconds TimeZone::ClockAt(
    std::chrono::sys_seconds time) const {
  const std::chrono::seconds offset(rules_->zone.lookup(time).offset);
  return std::chrono::local_seconds(time.time_since_epoch() + offset);
}

Occurrence TimeZone::Find(std::chrono::local_seconds clock) const {
  using Lookup = cctz::time_zone::civil_lookup;
  const Lookup found = rules_->zone.lookup(cctz::civil_second(1970, 1, 1) +
                                           clock.time_since_epoch().count());
  if (found.kind == Lookup::SKIPPED) {
    return {Occurrence::Kind::kSkipped, found.trans, found.trans, found.trans};
  }
  return {found.kind == Lookup::REPEATED ? Occurrence::Kind::kRepeated
                                         : Occurrence::Kind::kOnce,
          found.pre, found.trans, found.post};
}

}  // namespace tenure::cron

// Replaces cctz's weak definition, which reads /usr/share/zoneinfo.
namespace absl {
ABSL_NAMESPACE_BEGIN
namespace time_internal::cctz_extension {
ZoneInfoSourceFactory zone_info_source_factory = tenure::cron::OpenZone;
}  // namespace time_internal::cctz_extension
ABSL_NAMESPACE_END
}  // namespace absl
