package dev.tenure.shedlock;

import dev.tenure.TenureControl;
import java.time.Duration;
import java.time.Instant;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;

/** lockAtLeastFor and lockAtMostFor. The first is never the larger. */
record Limits(Duration atLeast, Duration atMost) {
  /** What is left of them now. After a stall that used both up, lockAtMostFor begins again. */
  static Limits of(LockConfiguration configuration) {
    Instant now = ClockProvider.now();
    if (!configuration.getLockAtMostUntil().isAfter(now)) {
      return new Limits(Duration.ZERO, configuration.getLockAtMostFor());
    }
    return new Limits(
        left(now, configuration.getLockAtLeastUntil()),
        left(now, configuration.getLockAtMostUntil()));
  }

  private static Duration left(Instant now, Instant limit) {
    return limit.isAfter(now) ? Duration.between(now, limit) : Duration.ZERO;
  }

  /** As much of them as a lock's record can hold. */
  Limits storable(String name, Warnings warnings) {
    Duration longest = TenureControl.LONGEST_HOLD;
    if (atMost.compareTo(longest) <= 0) {
      return this;
    }
    warnings.once(
        "a limit above " + longest.toDays() + " days lasts only while this process holds the lock",
        "shorten the limits of " + name);
    return new Limits(atLeast.compareTo(longest) < 0 ? atLeast : longest, longest);
  }
}
