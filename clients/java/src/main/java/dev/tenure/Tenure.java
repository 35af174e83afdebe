package dev.tenure;

import java.time.Duration;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.function.Predicate;

/**
 * Work only while this pod holds a Tenure lease, and know under which generation.
 *
 * <pre>
 * try (Term term = Tenure.held("billing")) {
 *   term.fenced(connection, sql -&gt; bill(sql));
 * }
 * </pre>
 *
 * The sidecar is found by the environment; {@link TenureReader} asks another one.
 */
public final class Tenure {
  private Tenure() {}

  /** {@code new TenureReader(lease).held()} */
  public static Term held(String lease) throws InterruptedException {
    return new TenureReader(lease).held();
  }

  /** {@code new TenureReader(lease).held(timeout)} */
  public static Term held(String lease, Duration timeout) throws InterruptedException, NotHeld {
    return new TenureReader(lease).held(timeout);
  }

  /** {@code new TenureReader(lease).eachTerm(work)} */
  public static <E extends Exception> void eachTerm(String lease, Work<E> work)
      throws E, InterruptedException {
    new TenureReader(lease).eachTerm(work);
  }

  /** {@code new TenureControl("").once(runId, work)} */
  public static <E extends Exception> boolean once(String runId, Work<E> work)
      throws E, NotHeld, InterruptedException {
    return new TenureControl("").once(runId, work);
  }

  /** {@code new TenureControl("").once(runId, timeout, work)} */
  public static <E extends Exception> boolean once(String runId, Duration timeout, Work<E> work)
      throws E, NotHeld, InterruptedException {
    return new TenureControl("").once(runId, timeout, work);
  }

  /** {@code new TenureControl("").once(runId, options, work)} */
  public static <E extends Exception> boolean once(String runId, RunOptions options, Work<E> work)
      throws E, NotHeld, InterruptedException {
    return new TenureControl("").once(runId, options, work);
  }

  /**
   * {@code oncePer(period, key, ZoneOffset.UTC, work)}
   *
   * @throws IllegalArgumentException for a period above one hour, which needs its zone.
   */
  public static <E extends Exception> boolean oncePer(Duration period, String key, RunWork<E> work)
      throws E, NotHeld, InterruptedException {
    if (Ticks.needsZone(Arguments.period(period))) {
      throw new IllegalArgumentException(
          "oncePer() needs the scheduler's ZoneId for a period above one hour; for a job that has"
              + " run without one, ZoneOffset.UTC keeps its ticks,"
              + " and another zone needs a new key");
    }
    return oncePer(period, key, ZoneOffset.UTC, work);
  }

  /** {@code oncePer(period, key, zone, new RunOptions(), work)} */
  public static <E extends Exception> boolean oncePer(
      Duration period, String key, ZoneId zone, RunWork<E> work)
      throws E, NotHeld, InterruptedException {
    return oncePer(period, key, zone, new RunOptions(), work);
  }

  /** {@code new TenureControl("").oncePer(period, key, zone, options, work)} */
  public static <E extends Exception> boolean oncePer(
      Duration period, String key, ZoneId zone, RunOptions options, RunWork<E> work)
      throws E, NotHeld, InterruptedException {
    return new TenureControl("").oncePer(period, key, zone, options, work);
  }

  /** {@code schedule(key, expression, new ScheduleOptions(), work)} */
  public static void schedule(String key, String expression, ScheduledWork work)
      throws InterruptedException {
    schedule(key, expression, new ScheduleOptions(), work);
  }

  /** {@code new TenureControl("").schedule(key, expression, options, work)} */
  public static void schedule(
      String key, String expression, ScheduleOptions options, ScheduledWork work)
      throws InterruptedException {
    new TenureControl("").schedule(key, expression, options, work);
  }

  /** {@code startSchedule(key, expression, new ScheduleOptions(), work)} */
  public static ScheduledJob startSchedule(String key, String expression, ScheduledWork work) {
    return startSchedule(key, expression, new ScheduleOptions(), work);
  }

  /** {@code new TenureControl("").startSchedule(key, expression, options, work)} */
  public static ScheduledJob startSchedule(
      String key, String expression, ScheduleOptions options, ScheduledWork work) {
    return new TenureControl("").startSchedule(key, expression, options, work);
  }

  /** {@code new TenureControl("").lock(key)} */
  public static HeldLock lock(String key) throws NotHeld, InterruptedException {
    return new TenureControl("").lock(key);
  }

  /** {@code new TenureControl("").lock(key, timeout)} */
  public static HeldLock lock(String key, Duration timeout) throws NotHeld, InterruptedException {
    return new TenureControl("").lock(key, timeout);
  }

  /** {@code new TenureControl("").lock(key, timeout, holdAtLeast)} */
  public static HeldLock lock(String key, Duration timeout, Duration holdAtLeast)
      throws NotHeld, InterruptedException {
    return new TenureControl("").lock(key, timeout, holdAtLeast);
  }

  /** {@code new TenureControl("").shards(count, work)} */
  public static void shards(int count, ShardWork work) throws NotHeld, InterruptedException {
    new TenureControl("").shards(count, work);
  }

  /** {@code new TenureReader(lease).ask()} */
  public static Claim ask(String lease) {
    return new TenureReader(lease).ask();
  }

  /** {@code new TenureReader(lease).watch(give)} */
  public static void watch(String lease, Predicate<Claim> give) throws InterruptedException {
    new TenureReader(lease).watch(give);
  }
}
