package dev.tenure;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;

/** Checks the arguments of a call before any request is sent. */
final class Arguments {
  private static final int LONGEST_KEY = 512; // bytes
  private static final Duration LONGEST_PERIOD = Duration.ofDays(366);

  private Arguments() {}

  static String key(String key) {
    if (key == null) {
      throw new IllegalArgumentException("the key must be a string, not null");
    }
    if (key.isEmpty()
        || !StandardCharsets.UTF_8.newEncoder().canEncode(key)
        || key.getBytes(StandardCharsets.UTF_8).length > LONGEST_KEY) {
      throw new IllegalArgumentException("the key must be 1 to " + LONGEST_KEY + " bytes of UTF-8");
    }
    return key;
  }

  static Duration period(Duration period) {
    Objects.requireNonNull(period, "period");
    if (period.getNano() != 0 || period.toSeconds() < 1 || period.compareTo(LONGEST_PERIOD) > 0) {
      throw new IllegalArgumentException(
          "the period must be whole seconds, from 1 second to " + LONGEST_PERIOD.toDays()
              + " days, not " + period + ": pass the time between two runs, such as"
              + " Duration.ofHours(1)");
    }
    return period;
  }

  /** A negative timeout has passed, like the time left until an earlier deadline. */
  static long timeoutMs(Duration timeout) {
    if (Objects.requireNonNull(timeout, "timeout").isNegative()) {
      return 0;
    }
    Duration longest = TenureControl.NO_LIMIT;
    return (timeout.compareTo(longest) < 0 ? timeout : longest).toMillis();
  }

  static long holdMs(String name, Duration hold) {
    Objects.requireNonNull(hold, name);
    if (hold.isNegative() || hold.compareTo(TenureControl.LONGEST_HOLD) > 0) {
      long days = TenureControl.LONGEST_HOLD.toDays();
      throw new IllegalArgumentException(name + " must be 0 to " + days + " days, not " + hold);
    }
    return hold.toMillis();
  }
}
