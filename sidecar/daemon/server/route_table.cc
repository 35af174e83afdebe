#include "sidecar/daemon/server/route_table.h"

namespace tenure::server {
namespace {

using P = Parameters;
using LoopRequestKind = ControlRequest::Kind;

constexpr bool kGet = false;
constexpr bool kPost = true;

// clang-format off
constexpr auto kRoutes = std::to_array<RouteEntry>({
    {"/v1/generation", Route::kGeneration, Where::kStatus, kGet, Answerer::kSnapshot,
     {&P::kLease, &P::kRunOfWork, &P::kBy, &P::kWaitsFor, &P::kUrgent, &P::kHealthy,
      &P::kStartLimit, &P::kApplicationHeaders}},
    {"/v1/status", Route::kStatus, Where::kStatus, kGet, Answerer::kSnapshot,
     {&P::kLease, &P::kRunOfWork, &P::kBy, &P::kWaitsFor, &P::kUrgent, &P::kHealthy,
      &P::kStartLimit}},
    {"/v1/check", Route::kCheck, Where::kStatus, kGet, Answerer::kSnapshot,
     {&P::kLease, &P::kGeneration, &P::kFresh, &P::kApplicationHeaders},
     LoopRequestKind::kFreshRead},
    {"/v1/watch", Route::kWatch, Where::kStatus, kGet, Answerer::kSnapshot,
     {&P::kLease, &P::kApplicationHeaders}},
    {"/v1/term", Route::kTerm, Where::kStatus, kPost, Answerer::kGrants,
     {&P::kLease, &P::kAcquireWait, &P::kBind, &P::kRunInTerm,
      &P::kLapseHeader, &P::kWaitHeader}},
    {"/v1/grant", Route::kGrant, Where::kStatus, kGet, Answerer::kGrants,
     {&P::kGrant, &P::kQueryWait}},
    {"/v1/unlock", Route::kUnlock, Where::kStatus, kPost, Answerer::kGrants,
     {&P::kGrant, &P::kCode, &P::kRelease, &P::kErrorText, &P::kWithdraw}},
    {"/v1/lock", Route::kLock, Where::kControl, kPost, Answerer::kGrants,
     {&P::kKey, &P::kAcquireWait, &P::kHoldAtLeast, &P::kHoldAtMost, &P::kBind,
      &P::kLapseHeader, &P::kHoldHeader}},
    {"/v1/once", Route::kOnce, Where::kControl, kPost, Answerer::kGrants,
     {&P::kKey, &P::kRunByKey, &P::kAcquireWait, &P::kBind,
      &P::kLapseHeader, &P::kHoldHeader, &P::kRunHeaders}},
    {"/v1/schedule", Route::kSchedule, Where::kControl, kPost, Answerer::kGrants,
     {&P::kKey, &P::kJobOptions, &P::kBind, &P::kErrorText, &P::kLapseHeader,
      &P::kRunHeaders}},
    {"/v1/hold", Route::kHold, Where::kControl, kPost, Answerer::kGrants,
     {&P::kGrant, &P::kHoldAtLeast, &P::kHoldAtMost}},
    {"/v1/result", Route::kResult, Where::kControl, kPost, Answerer::kGrants,
     {&P::kGrant, &P::kRequiredCode, &P::kWorkerTrial}},
    {"/v1/join", Route::kJoin, Where::kControl, kPost, Answerer::kGrants,
     {&P::kShards, &P::kAcquireWait, &P::kBind, &P::kLapseHeader}},
    {"/v1/shards", Route::kShards, Where::kControl, kGet, Answerer::kGrants,
     {&P::kGrant, &P::kQueryWait}},
    {"/v1/locks", Route::kLocks, Where::kSockets, kGet, Answerer::kGrants},
    {"/v1/work", Route::kWork, Where::kControl, kPost, Answerer::kLoop,
     {&P::kLease, &P::kGeneration, &P::kRunOfWork, &P::kBy, &P::kAlone},
     LoopRequestKind::kWork},
    {"/v1/done", Route::kDone, Where::kControl, kPost, Answerer::kLoop,
     {&P::kLease, &P::kGeneration, &P::kRunOfWork, &P::kBy, &P::kFailed, &P::kExitCode,
      &P::kHealthy, &P::kStartLimit},
     LoopRequestKind::kDone},
    {"/v1/release", Route::kRelease, Where::kControl, kPost, Answerer::kLoop,
     {&P::kLease, &P::kGeneration},
     LoopRequestKind::kRelease},
    {"/v1/run", Route::kRun, Where::kControl, kPost, Answerer::kLoop,
     {&P::kLease, &P::kGeneration, &P::kRunToRecord, &P::kAgain},
     LoopRequestKind::kRun},
    {"/v1/floor", Route::kFloor, Where::kControl, kPost, Answerer::kLoop,
     {&P::kLease, &P::kFloor},
     LoopRequestKind::kFloor},
    {"/v1/stopping", Route::kStopping, Where::kSockets, kPost, Answerer::kSnapshot},
    {"/v1/embedded", Route::kEmbedded, Where::kStatus, kGet, Answerer::kSnapshot},
    {"/startupz", Route::kStartup, Where::kProbe, kGet, Answerer::kSnapshot},
    {"/decidedz", Route::kDecided, Where::kProbe, kGet, Answerer::kSnapshot},
    {"/livez", Route::kLive, Where::kProbe, kGet, Answerer::kSnapshot},
    {"/readyz", Route::kReady, Where::kProbe, kGet, Answerer::kSnapshot},
    {"/metrics", Route::kMetrics, Where::kProbe, kGet, Answerer::kSnapshot},
});
// clang-format on

}  // namespace

std::span<const RouteEntry> RouteTable() { return kRoutes; }

}  // namespace tenure::server
