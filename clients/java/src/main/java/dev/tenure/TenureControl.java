package dev.tenure;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/** Uses a sidecar's control socket. May be shared by threads. */
public final class TenureControl {
  /** A timeout that does not pass. */
  public static final Duration NO_LIMIT = Duration.ofDays(100 * 365);

  /** The largest holdAtLeast and holdAtMost of a lock. */
  public static final Duration LONGEST_HOLD = Duration.ofDays(366);

  private static final Duration SHORTEST_TICK_TIMEOUT = Duration.ofMinutes(1);
  private static final long BETWEEN_JOINS_MS = 1000;
  private static final long NO_SIDECAR_MS = 30_000; // as in `tenure exec`
  private static final String WAIT_LONGER = "use a longer timeout";

  /** An attempt that took this long had a connection. */
  private static final long CONNECTED_MS = 2000;

  private final String lease;
  private final ControlSocket socket;

  /** @param lease needed only where the sidecar has several; else "". */
  public TenureControl(String lease) {
    this(lease, "");
  }

  /** @param socket a path; "": TENURE_CONTROL_SOCKET, else the path that `tenure exec` uses. */
  public TenureControl(String lease, String socket) {
    this.lease = Objects.requireNonNull(lease, "lease");
    this.socket = new ControlSocket(socket);
  }

  /**
   * Calls {@code work} unless the run is recorded as done, by any pod or by `tenure exec --once`.
   * Waits for the lease, and for another caller that is running the same id. An exception from
   * {@code work} is recorded as a failure and passed on. {@code work} must not close the term.
   *
   * @return true if {@code work} ran and was recorded; false if the run was done before.
   * @throws NotHeld if the term ended or the thread was interrupted before {@code work} returned,
   *     unless it called {@link Term#complete()}; if the run was not recorded, or was repeated; or
   *     if no sidecar answered for 30 seconds.
   * @throws SetupException for an unknown lease or a missing control socket.
   * @throws IllegalArgumentException for a bad id.
   */
  public <E extends Exception> boolean once(String runId, Work<E> work)
      throws E, NotHeld, InterruptedException {
    return once(runId, new RunOptions(), work);
  }

  /**
   * As {@link #once(String, Work)}, but waits for that long at most.
   *
   * @throws NotHeld also if the run could not begin in that time.
   */
  public <E extends Exception> boolean once(String runId, Duration timeout, Work<E> work)
      throws E, NotHeld, InterruptedException {
    return once(runId, new RunOptions().timeout(timeout), work);
  }

  /**
   * As {@link #once(String, Duration, Work)}. With a key, it waits for that lock and not for the
   * lease, and also fails as {@link #lock(String, Duration)} does.
   */
  public <E extends Exception> boolean once(String runId, RunOptions options, Work<E> work)
      throws E, NotHeld, InterruptedException {
    Objects.requireNonNull(work, "work");
    return run(runId, Objects.requireNonNull(options, "options"), null, work);
  }

  /** @param period of the job that this run is a tick of; else null. */
  private <E extends Exception> boolean run(
      String runId, RunOptions options, Duration period, Work<E> work)
      throws E, NotHeld, InterruptedException {
    long began = Sidecar.msSinceBoot();
    GrantRequest.Result acquired = acquireRun(runId, options);
    String key = Objects.requireNonNullElse(options.key, "");
    if (acquired.grant() == null) {
      String ofKey = key.isEmpty() ? "" : " of the key '" + key + "'";
      Log.debug("skipped the run " + runId + ofKey + ": it is recorded as done");
      if (period != null) {
        long waitedMs = Sidecar.msSinceBoot() - began;
        UsedTicks.warn(key, runId, period, Reply.endedAgoMs(acquired.claim()) - waitedMs);
      }
      return false;
    }
    try (Term term = new Term(acquired.grant(), acquired.claim(), Term.Use.RUN, runId, key)) {
      work.run(term);
      checkFinished(term);
    } catch (Throwable failure) {
      acquired.grant().recordFailure();
      throw failure;
    }
    acquired.grant().recordSuccess();
    return true;
  }

  /**
   * Runs {@code work} once for the current tick of {@code period}, in whichever replica calls
   * first. This is {@link #once(String, RunOptions, Work)} by key, with the tick as the run id. A
   * call that is slightly early belongs to the coming tick.
   *
   * @param period whole seconds, from 1 second to 366 days, and no longer than the shortest time
   *     between two firings of the schedule.
   * @param key names the job.
   * @param zone the schedule's time zone. It only affects periods of more than an hour.
   * @param options their timeout defaults to the period, or one minute if that is longer.
   * @throws IllegalArgumentException for a bad period or key.
   */
  public <E extends Exception> boolean oncePer(
      Duration period, String key, ZoneId zone, RunOptions options, RunWork<E> work)
      throws E, NotHeld, InterruptedException {
    Objects.requireNonNull(zone, "zone");
    Objects.requireNonNull(work, "work");
    String tick = Ticks.id(Arguments.period(period), zone, Instant.now());
    RunOptions byKey = Objects.requireNonNull(options, "options").key(key);
    if (options.key != null && !options.key.equals(key)) {
      throw new IllegalArgumentException(
          "the job has two keys, " + key + " and " + options.key + ": remove RunOptions.key()");
    }
    Duration timeout = period.compareTo(SHORTEST_TICK_TIMEOUT) > 0 ? period : SHORTEST_TICK_TIMEOUT;
    return this.<E>run(tick, byKey.timeout(options.timeoutOr(timeout)), period, work::run);
  }

  /**
   * Calls {@code work} in one replica for each firing of the cron {@code expression}, until this
   * thread is interrupted. The work has its own thread. Its exceptions are logged and reported, and
   * the loop goes on. It also outlasts a sidecar that is absent.
   *
   * @throws InterruptedException after an interrupt, which also ends the run and interrupts the
   *     work. The work has returned by then, and has succeeded only if it called complete().
   * @throws SetupException for a bad expression or option, or a missing control socket, group or
   *     permission.
   */
  public void schedule(String key, String expression, ScheduleOptions options, ScheduledWork work)
      throws InterruptedException {
    jobLoop(key, expression, options, work).run();
  }

  /** Runs {@link #schedule} in a new thread, until the result is closed. Its errors are logged. */
  public ScheduledJob startSchedule(
      String key, String expression, ScheduleOptions options, ScheduledWork work) {
    return new ScheduledJob(jobLoop(key, expression, options, work));
  }

  private JobLoop jobLoop(
      String key, String expression, ScheduleOptions options, ScheduledWork work) {
    if (!lease.isEmpty()) {
      throw new IllegalArgumentException(
          "a job runs by key and needs no lease: pass \"\" as the lease, instead of " + lease);
    }
    return new JobLoop(socket, key, expression, options, work);
  }

  /** Work that returns after it was told to stop may be half done. */
  private static void checkFinished(Term term) throws NotHeld {
    if (term.isCompleted()) {
      return;
    }
    if (term.ended().isDone()) {
      throw new NotHeld(
          "the term ended during the run: "
              + term.ended().join()
              + "; the run is not recorded, because its work did not call complete()");
    }
    if (Thread.currentThread().isInterrupted()) {
      throw new NotHeld(
          "the thread was interrupted during the run; call complete() if the work has finished");
    }
  }

  /** There is no grant if the run is done already. */
  private GrantRequest.Result acquireRun(String runId, RunOptions options)
      throws NotHeld, InterruptedException {
    if (runId == null || runId.isEmpty()) {
      throw new IllegalArgumentException("the run id must not be null or empty");
    }
    boolean byKey = options.key != null;
    if (byKey && !lease.isEmpty()) {
      throw new IllegalArgumentException(
          "a run has a key or a lease, not both: pass \"\" as the lease, instead of " + lease);
    }
    Subject subject = (byKey ? Subject.lock(options.key) : Subject.lease(lease)).ofRun(runId);
    String target =
        byKey
            ? GrantRequest.target("/v1/once", "key", options.key, "run", runId)
            : GrantRequest.target("/v1/term", "lease", lease, "run", runId);
    var lapse = options.lapse ? GrantRequest.Lapse.YES : GrantRequest.Lapse.UNCONFIRMED;
    Retry retry = new Retry("done");
    GrantRequest.Result result =
        GrantRequest.forRun(socket.sidecar(), subject, target, lapse)
            .acquire(Arguments.timeoutMs(options.timeoutOr(NO_LIMIT)), retry);
    if (result.grant() != null || result.claim().reason.equals("done")) {
      return result;
    }
    if (byKey) {
      checkNotBusy(result.claim());
    }
    throw notGranted("the run did not begin", result.claim());
  }

  /**
   * Waits for the lock {@code key}. It excludes all other callers in the group, also in this
   * process, and is not reentrant.
   *
   * @throws NotHeld if the sidecar is at its limit, or none answered for 30 seconds.
   * @throws SetupException for missing permissions, or a missing group or control socket.
   * @throws IllegalArgumentException for a bad key.
   */
  public HeldLock lock(String key) throws NotHeld, InterruptedException {
    return lock(key, NO_LIMIT);
  }

  /**
   * As {@link #lock(String)}, but waits for that long at most. Zero is one try. If the holder is
   * silent, a try lasts until the sidecar knows whether it is dead: about one lease duration.
   *
   * @throws Busy if somebody else has the lock.
   * @throws NotHeld also if the sidecar could not find out.
   */
  public HeldLock lock(String key, Duration timeout) throws NotHeld, InterruptedException {
    return lock(key, timeout, Duration.ZERO);
  }

  /**
   * As {@link #lock(String, Duration)}.
   *
   * @param holdAtLeast keeps the lock busy for this long after it was taken, even if it is closed
   *     earlier.
   */
  public HeldLock lock(String key, Duration timeout, Duration holdAtLeast)
      throws NotHeld, InterruptedException {
    return lock(key, timeout, holdAtLeast, Duration.ZERO);
  }

  /**
   * As {@link #lock(String, Duration, Duration)}.
   *
   * @param holdAtMost keeps the key busy for this long even if the lock is lost, unless it is
   *     closed or this process dies while its sidecar lives. It does not end the lock.
   */
  public HeldLock lock(String key, Duration timeout, Duration holdAtLeast, Duration holdAtMost)
      throws NotHeld, InterruptedException {
    String atLeast = holdText("holdAtLeast", holdAtLeast);
    String atMost = holdText("holdAtMost", holdAtMost);
    String target =
        GrantRequest.target(
            "/v1/lock", "key", Arguments.key(key), "holdAtLeast", atLeast, "holdAtMost", atMost);
    Retry retry = new Retry("busy", "limit");
    GrantRequest.Result result =
        new GrantRequest(socket.sidecar(), Subject.lock(key), target)
            .acquire(Arguments.timeoutMs(timeout), retry);
    if (result.grant() == null) {
      checkNotBusy(result.claim());
      throw notGranted("the lock was not granted", result.claim());
    }
    return new HeldLock(key, result.grant(), result.claim());
  }

  private static String holdText(String name, Duration hold) {
    long ms = Arguments.holdMs(name, hold);
    return ms == 0 ? "" : Grant.durationText(ms);
  }

  /**
   * Calls {@code work} in a thread for each of the group's {@code count} shards that this pod gets.
   * {@code work} should run until the shard is stopping; otherwise it is restarted with back-off.
   *
   * @throws InterruptedException after an interrupt, once all work has returned.
   * @throws NotHeld if no sidecar answered in the first 30 seconds.
   * @throws SetupException as {@link #lock(String)} does.
   * @throws IllegalArgumentException for a bad count.
   */
  public void shards(int count, ShardWork work) throws NotHeld, InterruptedException {
    Objects.requireNonNull(work, "work");
    Sidecar sidecar = socket.sidecar();
    String target = GrantRequest.target("/v1/join", "shards", String.valueOf(count));
    Retry retry = new Retry();
    List<Worker> workers = new ArrayList<>(); // the last one, and lost ones whose work still runs
    try {
      while (true) {
        GrantRequest.Result result =
            new GrantRequest(sidecar, Subject.worker(count), target)
                .acquire(NO_LIMIT.toMillis(), retry);
        if (result.grant() == null) {
          throw notGranted("the group was not joined", result.claim());
        }
        retry.restarting = true;
        long next = Sidecar.msSinceBoot() + BETWEEN_JOINS_MS;
        Worker worker = new Worker(result.grant(), count, work);
        workers.removeIf(earlier -> earlier.finished.isDone());
        workers.add(worker);
        worker.serve(result.claim());
        Thread.sleep(Math.max(0, next - Sidecar.msSinceBoot()));
      }
    } finally {
      workers.forEach(worker -> worker.finished.join());
    }
  }

  private static void checkNotBusy(Claim refusal) throws Busy {
    if (refusal.reason.equals("busy")) {
      throw new Busy(refusal.why + "; " + WAIT_LONGER, Reply.holderIn(refusal));
    }
  }

  private NotHeld notGranted(String what, Claim refusal) {
    String message = what + ": " + Reply.cause(refusal);
    if (refusal.status == 0) {
      message += "; " + socket.advice(refusal.why);
    } else if (refusal.reason.equals("standby")) {
      message += "; " + WAIT_LONGER + ", or RunOptions.key(), which needs no lease";
    } else if (refusal.reason.equals("busy") || Reply.isProving(refusal)) {
      message += "; " + WAIT_LONGER;
    }
    return new NotHeld(message, refusal.reason);
  }

  /** Whether to ask again after a refusal. It throws if waiting cannot help. */
  private final class Retry implements Predicate<Claim> {
    private final List<String> finalReasons;
    private long tried = Sidecar.msSinceBoot();
    private long connected = tried;
    // The sidecar has answered before, so it and its permissions are awaited without end.
    private boolean restarting;

    Retry(String... finalReasons) {
      this.finalReasons = List.of(finalReasons);
    }

    @Override
    public boolean test(Claim refusal) {
      long now = Sidecar.msSinceBoot();
      if (refusal.status != 0 || now - tried > CONNECTED_MS) {
        connected = now;
      }
      tried = now;
      if (restarting && refusal.reason.equals("forbidden")) {
        return true;
      }
      SetupException.check(refusal);
      if (refusal.status != 0) {
        return !finalReasons.contains(refusal.reason);
      }
      if (restarting) {
        return true;
      }
      socket.checkReachable();
      return now - connected < NO_SIDECAR_MS;
    }
  }
}
