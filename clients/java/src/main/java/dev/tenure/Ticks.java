package dev.tenure;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;

/** Names the ticks of a period. The clients of all languages give the same names. */
final class Ticks {
  private static final Duration LONGEST_LEAD = Duration.ofSeconds(30);
  private static final Duration LONGEST_IN_UTC = Duration.ofHours(1);
  private static final long DAY_S = 86_400;
  private static final long FIRST_MONDAY_S = 4 * DAY_S; // 1970-01-05, so weeks begin on Mondays

  private Ticks() {}

  /** Whether the ticks of this period depend on the time zone. */
  static boolean needsZone(Duration period) {
    return period.compareTo(LONGEST_IN_UTC) > 0;
  }

  /** The run id of a call that begins at {@code now}. The period is in whole seconds. */
  static String id(Duration period, ZoneId zone, Instant now) {
    // A replica whose timer or clock is a little early already belongs to the coming tick.
    Duration lead = period.multipliedBy(3).dividedBy(8);
    Instant time = now.plus(lead.compareTo(LONGEST_LEAD) < 0 ? lead : LONGEST_LEAD);
    // For short periods, the hour that repeats at a clock change has ticks of its own.
    boolean inUtc = !needsZone(period);
    LocalDateTime wall = LocalDateTime.ofInstant(time, inUtc ? ZoneOffset.UTC : zone);
    long seconds = wall.toEpochSecond(ZoneOffset.UTC);
    long sinceStart = Math.floorMod(seconds - FIRST_MONDAY_S, period.toSeconds());
    LocalDateTime start = LocalDateTime.ofEpochSecond(seconds - sinceStart, 0, ZoneOffset.UTC);
    if (period.toSeconds() % DAY_S == 0) {
      return DateTimeFormatter.ISO_LOCAL_DATE.format(start);
    }
    return DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(start) + (inUtc ? "Z" : "");
  }
}
