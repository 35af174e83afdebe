package dev.tenure;

import java.lang.System.Logger.Level;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Future;
import java.util.function.Predicate;

/** One caller's wait for a grant. */
final class GrantRequest {
  /** When the sidecar ends the grant of a caller that has stopped querying it. */
  enum Lapse {
    YES,
    /** Only before its first query. */
    UNCONFIRMED
  }

  /** The grant and its first claim, or null and the last refusal. */
  record Result(Grant grant, Claim claim) {}

  /**
   * The end of one wait for an attempt of a scheduled job.
   *
   * @param grant null after a refusal, or if the attempt was withdrawn.
   * @param firing null unless the sidecar has offered one.
   * @param reached the request had a connection.
   */
  record Awaited(Grant grant, Claim claim, Reply.Firing firing, boolean reached) {}

  private static final long LONGEST_WAIT_MS = 86_400_000; // for one request

  // Only a refusal tells why a join waits, and a join has no place in a queue to lose.
  private static final long FIRST_JOIN_WAIT_MS = 3000;
  private static final long JOIN_WAIT_MS = 55_000;

  private final Sidecar sidecar;
  private final Subject subject;
  private final String target;
  private final Lapse lapse;
  private final boolean isRun;
  private volatile Claim refusal; // the latest; null before the first

  private GrantRequest(
      Sidecar sidecar, Subject subject, String target, Lapse lapse, boolean isRun) {
    this.sidecar = sidecar;
    this.subject = subject;
    this.target = target;
    this.lapse = lapse;
    this.isRun = isRun;
  }

  /** For a term, a lock or a worker. */
  GrantRequest(Sidecar sidecar, Subject subject, String target) {
    this(sidecar, subject, target, Lapse.YES, false);
  }

  static GrantRequest forRun(Sidecar sidecar, Subject subject, String target, Lapse lapse) {
    return new GrantRequest(sidecar, subject, target, lapse, true);
  }

  private String headers() {
    return "Tenure-Lapse: " + (lapse == Lapse.YES ? "yes" : "unconfirmed") + "\r\n";
  }

  /** Takes names and values in turn, and leaves out empty values. */
  static String target(String path, String... parameters) {
    StringBuilder target = new StringBuilder(path + "?bind=true");
    for (int i = 0; i < parameters.length; i += 2) {
      if (!parameters[i + 1].isEmpty()) {
        target.append("&" + parameters[i] + "=" + encoded(parameters[i + 1]));
      }
    }
    return target.toString();
  }

  static String encoded(String value) {
    return URLEncoder.encode(value, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /**
   * Requests the grant until it gets one, the timeout passes or {@code retry} is false. A timeout
   * of 0 is one try, which lasts while the sidecar proves that a silent holder is dead.
   */
  Result acquire(long timeoutMs, Predicate<Claim> retry) throws InterruptedException {
    long deadlineMs = Sidecar.msSinceBoot() + timeoutMs;
    Future<?> reminder = logWait();
    try {
      while (true) {
        long asked = Sidecar.msSinceBoot();
        Result result = attempt(waitMs(deadlineMs - asked));
        if (result.grant != null) {
          return result;
        }
        refusal = result.claim;
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
        long now = Sidecar.msSinceBoot();
        boolean proving = timeoutMs == 0 && Reply.isProving(result.claim);
        if (!retry.test(result.claim) || (now >= deadlineMs && !proving)) {
          return result;
        }
        long next = asked + Grant.RETRY_AFTER_MS;
        Thread.sleep(Math.max(0, (proving ? next : Math.min(next, deadlineMs)) - now));
      }
    } finally {
      reminder.cancel(false);
    }
  }

  /** Logs the wait with its cause, until the result is cancelled. */
  private Future<?> logWait() {
    boolean standby = subject.kind() == Grant.Kind.TERM && !isRun; // the usual state of a replica
    return Log.remind(
        standby ? Level.INFO : Level.WARNING,
        seconds -> "waiting for " + subject.description() + " for " + seconds + " s: " + cause());
  }

  private String cause() {
    String obstacle = subject.obstacle(sidecar);
    Claim last = refusal;
    if (!obstacle.isEmpty()) {
      return obstacle;
    }
    return last == null ? "the sidecar has not granted it yet: check its log" : Reply.cause(last);
  }

  private long waitMs(long leftMs) {
    if (subject.kind() == Grant.Kind.WORKER) {
      return refusal == null ? FIRST_JOIN_WAIT_MS : JOIN_WAIT_MS;
    }
    return Math.max(0, leftMs);
  }

  /** Waits without a time limit. An interrupt ends the wait, and stays set. */
  Awaited nextFiring() {
    Grant.Kind kind = subject.kind();
    if (!Permits.take(kind.permits(sidecar), kind.most)) {
      return new Awaited(null, atLimit(kind), null, false);
    }
    long forever = TenureControl.NO_LIMIT.toMillis();
    Reply bound = Reply.to(sidecar, "POST " + target, forever, true, headers());
    Grant grant = new Grant(sidecar, subject, bound);
    Claim claim = bound.claim;
    Reply.Firing firing = null;
    if (claim.generation != 0) {
      firing = bound.firing();
      claim = firing == null ? Claim.none("the answer was not understood") : grant.query();
      if (claim.msLeft() > 0 && !Thread.currentThread().isInterrupted()) {
        return new Awaited(grant, claim, firing, true);
      }
      grant.withdraw();
    }
    grant.close();
    Claim refusal = claim.generation == 0 ? claim : Claim.none(Claim.TOO_LATE);
    return new Awaited(null, refusal, firing, bound.reached());
  }

  private static Claim atLimit(Grant.Kind kind) {
    return Claim.refused(503, "limit: this process has " + kind.most + " grants", "limit");
  }

  private Result attempt(long waitMs) {
    Grant.Kind kind = subject.kind();
    if (!Permits.take(kind.permits(sidecar), kind.most)) {
      return new Result(null, atLimit(kind));
    }
    String wait = waitMs >= LONGEST_WAIT_MS ? "forever" : Grant.durationText(waitMs);
    long verdictMs = Math.min(waitMs, LONGEST_WAIT_MS);
    if (kind != Grant.Kind.TERM) {
      verdictMs = Math.max(verdictMs + Grant.RETRY_AFTER_MS, Grant.VERDICT_WITHIN_MS);
    }
    Reply bound =
        Reply.to(
            sidecar,
            "POST " + target + "&wait=" + wait,
            verdictMs + Sidecar.ANSWER_WITHIN_MS,
            kind != Grant.Kind.TERM,
            headers());
    Grant grant = new Grant(sidecar, subject, bound);
    Claim claim = bound.claim;
    // Confirms a run, and a grant that a stall has left too little time for its first poll.
    if (claim.generation != 0 && (isRun || claim.msLeft() < Sidecar.ANSWER_WITHIN_MS)) {
      claim = grant.query();
    }
    boolean hasHold = target.contains("&holdAt");
    if (claim.msLeft() > 0 && !(hasHold && Thread.currentThread().isInterrupted())) {
      return new Result(grant, claim);
    }
    if (hasHold) {
      grant.abandon();
    }
    grant.close();
    return new Result(null, claim.generation == 0 ? claim : Claim.none(Claim.TOO_LATE));
  }
}
