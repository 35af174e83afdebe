package dev.tenure;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

/** Uses a sidecar's control socket. May be shared by threads. */
public final class TenureControl {
  /** A timeout that does not pass. */
  public static final Duration NO_LIMIT = Duration.ofDays(100 * 365);

  private static final int LONGEST_KEY = 512; // bytes
  private static final long BETWEEN_JOINS_MS = 1000;
  private static final long NO_SIDECAR_MS = 30_000; // as in `tenure exec`
  private static final String REMEDY =
      "in a pod, add the annotation tenure.dev/control; "
          + "elsewhere start `tenure run` or set TENURE_CONTROL_SOCKET";

  /** An attempt that took this long had a connection. */
  private static final long CONNECTED_MS = 2000;

  private final String lease;
  private final String socket;

  /** @param lease needed only where the sidecar has several; else "". */
  public TenureControl(String lease) {
    this(lease, "");
  }

  /** @param socket a path; "": TENURE_CONTROL_SOCKET, else the path that `tenure exec` uses. */
  public TenureControl(String lease, String socket) {
    this.lease = lease;
    this.socket = socket.isEmpty() ? Sidecar.variable("TENURE_CONTROL_SOCKET", usual()) : socket;
  }

  /**
   * Calls {@code work} unless the run is recorded as done, by any pod or by `tenure exec --once`.
   * Waits for the lease, and for another caller that is running the same id. An exception from
   * {@code work} is recorded as a failure and passed on. {@code work} must not close the term.
   *
   * @return true if {@code work} ran and was recorded; false if the run was done before.
   * @throws NotHeld if the term ended before {@code work} returned, the run could not be recorded,
   *     or no sidecar answered for 30 seconds.
   * @throws IllegalArgumentException for a bad id or lease, a missing control socket, or a sidecar
   *     that is too old.
   */
  public <E extends Exception> boolean once(String runId, Work<E> work)
      throws E, NotHeld, InterruptedException {
    return run(acquireRun(runId, Long.MAX_VALUE), work);
  }

  /**
   * As {@link #once(String, Work)}, but waits for that long at most.
   *
   * @throws NotHeld also if the run could not begin in that time.
   */
  public <E extends Exception> boolean once(String runId, Duration timeout, Work<E> work)
      throws E, NotHeld, InterruptedException {
    return run(acquireRun(runId, Sidecar.msSinceBoot() + timeout.toMillis()), work);
  }

  private static <E extends Exception> boolean run(Grant.Result acquired, Work<E> work)
      throws E, NotHeld, InterruptedException {
    if (acquired.grant() == null) {
      return false;
    }
    try (Term term = new Term(acquired.grant(), acquired.claim(), true)) {
      work.run(term);
      if (term.ended().isDone()) {
        throw new NotHeld("the term ended during the run: " + term.ended().join());
      }
    } catch (Throwable failure) {
      acquired.grant().recordFailure();
      throw failure;
    }
    acquired.grant().recordSuccess();
    return true;
  }

  /** There is no grant if the run is done already. */
  private Grant.Result acquireRun(String runId, long deadlineMs)
      throws NotHeld, InterruptedException {
    if (runId == null || runId.isEmpty()) {
      throw new IllegalArgumentException("the run id must not be null or empty");
    }
    String target = Grant.target("/v1/term", "lease", lease, "run", runId);
    Grant.Result result = acquire(Grant.Kind.TERM, target, deadlineMs, new Retry("once()", "done"));
    if (result.grant() != null || result.claim().reason.equals("done")) {
      return result;
    }
    throw notGranted("the run did not begin", result.claim());
  }

  /**
   * Waits for the lock {@code key}. It excludes all other callers in the group, also in this
   * process, and is not reentrant.
   *
   * @throws NotHeld if the sidecar is at its limit, or none answered for 30 seconds.
   * @throws IllegalArgumentException for a bad key, missing permissions, a missing group or control
   *     socket, or a sidecar that is too old.
   */
  public HeldLock lock(String key) throws NotHeld, InterruptedException {
    return lock(key, NO_LIMIT);
  }

  /**
   * As {@link #lock(String)}, but waits for that long at most. Zero is one try.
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
    if (key == null) {
      throw new IllegalArgumentException("the key must be a string, not null");
    }
    if (key.isEmpty()
        || key.length() > LONGEST_KEY
        || !StandardCharsets.UTF_8.newEncoder().canEncode(key)) {
      throw new IllegalArgumentException("the key must be 1 to " + LONGEST_KEY + " bytes of UTF-8");
    }
    String hold = holdAtLeast.isZero() ? "" : holdAtLeast.toMillis() + "ms";
    String target = Grant.target("/v1/lock", "key", key, "holdAtLeast", hold);
    long waitMs = (timeout.compareTo(NO_LIMIT) < 0 ? timeout : NO_LIMIT).toMillis();
    Retry retry = new Retry("lock()", "busy", "limit");
    Grant.Result result = acquire(Grant.Kind.LOCK, target, Sidecar.msSinceBoot() + waitMs, retry);
    Claim claim = result.claim();
    if (claim.reason.equals("busy")) {
      throw new Busy(claim.why, Reply.holderIn(claim));
    }
    if (result.grant() == null) {
      throw notGranted("the lock was not granted", claim);
    }
    return new HeldLock(key, result.grant(), claim);
  }

  /**
   * Calls {@code work} in a thread for each of the group's {@code count} shards that this pod gets.
   * {@code work} should run until the shard is stopping; otherwise it is restarted with back-off.
   *
   * @throws InterruptedException after an interrupt, once all shards are drained.
   * @throws NotHeld if no sidecar answered in the first 30 seconds.
   * @throws IllegalArgumentException as {@link #lock(String)} does, or for a bad count.
   */
  public void shards(int count, ShardWork work) throws NotHeld, InterruptedException {
    String target = Grant.target("/v1/join", "shards", String.valueOf(count));
    Retry retry = new Retry("shards()");
    while (true) {
      Grant.Result result = acquire(Grant.Kind.WORKER, target, Long.MAX_VALUE, retry);
      if (result.grant() == null) {
        throw notGranted("the group was not joined", result.claim());
      }
      retry.restarting = true;
      long next = Sidecar.msSinceBoot() + BETWEEN_JOINS_MS;
      new Worker(result.grant(), count, work).serve(result.claim());
      Thread.sleep(Math.max(0, next - Sidecar.msSinceBoot()));
    }
  }

  private Grant.Result acquire(Grant.Kind kind, String target, long deadlineMs, Retry retry)
      throws InterruptedException {
    if (socket.equals("none")) {
      throw new IllegalArgumentException(noSocket());
    }
    Sidecar sidecar = new Sidecar("", socket.contains("/") ? socket : "./" + socket);
    return Grant.acquire(sidecar, kind, target, deadlineMs, retry);
  }

  private NotHeld notGranted(String what, Claim refusal) {
    String advice = refusal.why.contains(socket) ? REMEDY : noSocket();
    return new NotHeld(what + ": " + refusal.why + (refusal.status == 0 ? "; " + advice : ""));
  }

  /** Whether to ask again after a refusal. It throws if waiting cannot help. */
  private final class Retry implements Predicate<Claim> {
    private final String feature;
    private final List<String> finalReasons;
    private long tried = Sidecar.msSinceBoot();
    private long connected = tried;
    private boolean restarting; // the sidecar has answered before, so it is awaited without end

    /** @param feature what an earlier sidecar lacks. */
    Retry(String feature, String... finalReasons) {
      this.feature = feature;
      this.finalReasons = List.of(finalReasons);
    }

    @Override
    public boolean test(Claim refusal) {
      long now = Sidecar.msSinceBoot();
      if (refusal.status != 0 || now - tried > CONNECTED_MS) {
        connected = now;
      }
      tried = now;
      if (refusal.isTemporary() && !refusal.reason.equals("forbidden")) {
        return !finalReasons.contains(refusal.reason);
      }
      if (refusal.status == 404 && refusal.reason.isEmpty()) {
        throw new IllegalArgumentException(
            "the sidecar at " + socket + " is too old for " + feature + ": upgrade it");
      }
      if (refusal.status != 0) {
        throw new IllegalArgumentException(refusal.why);
      }
      if (restarting) {
        return true;
      }
      checkReachable();
      return now - connected < NO_SIDECAR_MS;
    }
  }

  private void checkReachable() {
    Path path = Path.of(socket).toAbsolutePath();
    try {
      path.getFileSystem().provider().checkAccess(path, AccessMode.WRITE);
    } catch (AccessDeniedException denied) {
      throw new IllegalArgumentException(
          "permission denied (set the pod's fsGroup); " + noSocket(), denied);
    } catch (IOException missing) {
      if (!Files.isDirectory(path.resolveSibling("."))) {
        throw new IllegalArgumentException(noSocket(), missing);
      }
    }
  }

  private String noSocket() {
    return "no control socket at " + socket + ": " + REMEDY;
  }

  private static String usual() {
    String instance = Sidecar.variable("TENURE_INSTANCE", "");
    String file = instance.isEmpty() ? "/control.sock" : "/control-" + instance + ".sock";
    String home = Sidecar.variable("HOME", "");
    String state = Sidecar.variable("XDG_STATE_HOME", home.isEmpty() ? "" : home + "/.local/state");
    String folder = Sidecar.variable("XDG_RUNTIME_DIR", Sidecar.isRoot() ? "" : state);
    boolean inPod = !Sidecar.variable("KUBERNETES_SERVICE_HOST", "").isEmpty();
    return (inPod || folder.isEmpty() ? "/run/tenure-control" : folder + "/tenure") + file;
  }
}
