// The IANA time zone files that are built into the program.
//
// Thread safety: constants.
//
// Invariants: the data contains no pointers and needs no initialization, so its
// pages are shared, and untouched until a schedule names a zone.
#ifndef TENURE_CRON_EMBEDDED_ZONES_H_
#define TENURE_CRON_EMBEDDED_ZONES_H_

#include <cstdint>
#include <span>
#include <string_view>

namespace tenure::cron {

struct EmbeddedZone {
  char name[40];
  std::uint32_t offset;
  std::uint32_t size;
};

// Zones first, then their aliases.
std::span<const EmbeddedZone> EmbeddedZones();

// In the TZif format of RFC 8536.
std::string_view ZoneFile(const EmbeddedZone& zone);

// Such as "2025b".
std::string_view EmbeddedZonesVersion();

}  // namespace tenure::cron

#endif  // TENURE_CRON_EMBEDDED_ZONES_H_
