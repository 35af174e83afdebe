// Exit codes: sysexits where one fits, and those of timeout(1).
#ifndef TENURE_BASE_EXIT_CODE_H_
#define TENURE_BASE_EXIT_CODE_H_

namespace tenure {

inline constexpr int kExitOk = 0;
// `run`: work did not end within the drain timeout; nothing was released.
inline constexpr int kExitNotDrained = 1;
// `plan`: the lease duration that was checked is too small.
inline constexpr int kExitTooSmall = 1;
// `status`, `generation`, `release`; `probe` uses the first two for yes and no.
inline constexpr int kExitHeld = 0;
inline constexpr int kExitStandby = 1;
inline constexpr int kExitUncertain = 2;
inline constexpr int kExitUsage = 64;
inline constexpr int kExitUnreachable = 69;
// `install`: nothing was installed.
inline constexpr int kExitNotInstalled = 73;
// Any verb that prints: what it printed could not be written to stdout.
inline constexpr int kExitOutputLost = 74;
// `wait`, `release`, `exec`: it did not come about in time.
inline constexpr int kExitNotInTime = 75;
inline constexpr int kExitForbidden = 77;
inline constexpr int kExitConfiguration = 78;
// `exec`: the lease was lost while the command ran.
inline constexpr int kExitLost = 79;
// `exec`: what is wrong is neither the command nor the lease.
inline constexpr int kExitOwnFailure = 125;
inline constexpr int kExitCannotRun = 126;
inline constexpr int kExitNotFound = 127;
// Plus the signal, as shells report it.
inline constexpr int kExitSignal = 128;

}  // namespace tenure

#endif  // TENURE_BASE_EXIT_CODE_H_
