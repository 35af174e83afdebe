package dev.tenure;

import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Something that one caller holds through the sidecar, such as a term or a lock. It is bound to a
 * connection, so the sidecar frees it when this process dies.
 */
final class Grant {
  /** How a grant is followed. A run is like its term or lock, and a shard like a lock. */
  enum Kind {
    TERM(1024, "/v1/grant"),
    LOCK(1024, "/v1/grant"),
    WORKER(64, "/v1/shards");

    /** Waiting or open on one socket, which limits the connections of this process. */
    final int most;

    private final String route;

    Kind(int most, String route) {
      this.most = most;
      this.route = route;
    }

    Object permits(Sidecar sidecar) {
      return List.of(sidecar.address, this);
    }
  }

  static final long RETRY_AFTER_MS = 500;
  static final long VERDICT_WITHIN_MS = 5000; // a group's wait for the API server
  private static final long POLL_MS = 1000;
  private static final long BETWEEN_POLLS_MS = 50;
  private static final long RECORDED_WITHIN_MS = 30_000;
  private static final long UNLOCK_WITHIN_MS = 1000; // a group's wait for a record's deletion
  private static final long POLL_MS_PER_LOCK = 10; // many locks send about 100 queries a second
  private static final long OVERDUE_AFTER_MS = 2000; // a slow sidecar should get no second poll

  /** A term that has ended, is not draining and is not closed. */
  private static final long ABANDONED_AFTER_MS = 600_000;

  final String description;
  final Sidecar sidecar;
  final Grace grace = new Grace();
  private final Kind kind;
  private final Reply bound; // null for a shard
  private final String id;
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile boolean unlocking;
  private volatile Follower follower;
  private volatile long neededMs; // when it was last valid or draining
  private volatile long slowestGapMs = RETRY_AFTER_MS; // an ended lock must not add load

  /** Takes over a permit of the subject's kind, and the connection of {@code bound}. */
  Grant(Sidecar sidecar, Subject subject, Reply bound) {
    this(sidecar, subject.kind(), subject.description(), bound.grant(), bound);
  }

  private Grant(Sidecar sidecar, Kind kind, String description, String id, Reply bound) {
    this.sidecar = sidecar;
    this.kind = kind;
    this.description = description;
    this.bound = bound;
    this.id = id;
  }

  /** A shard of this worker. It can only be queried, reported on and released. */
  Grant shard(Reply.ListedShard listed) {
    return new Grant(sidecar, Kind.LOCK, "shard " + listed.number(), listed.grant(), null);
  }

  /** Ends the hold of a lock that the caller never got, so that a later try does not skip. */
  void abandon() {
    boolean interrupted = Thread.interrupted();
    String late = bound.hangUp();
    if (!late.isEmpty()) {
      tell("POST /v1/unlock?grant=" + late + "&code=1", UNLOCK_WITHIN_MS);
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  static String durationText(long ms) {
    return ms == 0 ? "0" : ms + "ms";
  }

  /** The answer to a request that starts after this call. Concurrent calls share it. */
  Claim query() {
    return SharedQuery.ask(
        List.of(sidecar.address, id),
        () -> Sidecar.patiently(() -> send(question(), Sidecar.ANSWER_WITHIN_MS).claim));
  }

  private String question() {
    return "GET " + kind.route + "?grant=" + id;
  }

  /**
   * Starts a thread that keeps the grant alive and reports every answer, until it is unlocked. This
   * goes on after a loss: the sidecar keeps other callers out while the work shows that it lives.
   *
   * @param validMs how long the term is still valid; 0 once it has ended.
   * @param mayBeAbandoned nobody may ever close it, so it is closed here long after its end.
   */
  void follow(Consumer<Claim> hear, LongSupplier validMs, boolean mayBeAbandoned) {
    neededMs = Sidecar.msSinceBoot();
    follower =
        new Follower(
            kind == Kind.LOCK ? announce(gapMs(validMs.getAsLong())) : 0,
            () -> keepAlive(hear, validMs, mayBeAbandoned),
            () -> allowedMs(validMs.getAsLong()));
    if (kind == Kind.WORKER) {
      follower.startPlatform(); // it serves all shards, whose lists must be heard in order
    } else {
      follower.startVirtual();
    }
  }

  /** Polls once, and returns the pause until the next poll. */
  private long keepAlive(Consumer<Claim> hear, LongSupplier validMs, boolean mayBeAbandoned) {
    long asked = Sidecar.msSinceBoot();
    Claim claim = poll(validMs.getAsLong());
    if (unlocking) {
      return 0;
    }
    if (validMs.getAsLong() > 0 || claim.reason.equals("draining")) {
      neededMs = Sidecar.msSinceBoot();
    }
    hear.accept(claim);
    if (mayBeAbandoned && Sidecar.msSinceBoot() - neededMs > ABANDONED_AFTER_MS) {
      close();
    }
    return announce(asked + gapMs(validMs.getAsLong()) - Sidecar.msSinceBoot());
  }

  private long announce(long pauseMs) {
    grace.expect(pauseMs);
    return pauseMs;
  }

  /** How long a poll may take, so that another one can still keep the term. */
  private long allowedMs(long validMs) {
    long lateMs = validMs == 0 ? OVERDUE_AFTER_MS : Math.min(OVERDUE_AFTER_MS, validMs / 4);
    return waitMs(validMs) + lateMs;
  }

  /** A waiting query for each lock would double their connections. */
  private long waitMs(long validMs) {
    return kind == Kind.LOCK ? 0 : Math.min(POLL_MS, validMs / 2);
  }

  /** From the start of one poll to the next. */
  private long gapMs(long validMs) {
    if (validMs == 0) {
      return slowestGapMs;
    }
    long gapMs = BETWEEN_POLLS_MS;
    if (kind == Kind.LOCK) {
      long longestMs = Math.max(POLL_MS, Permits.taken(kind.permits(sidecar)) * POLL_MS_PER_LOCK);
      gapMs = Math.max(gapMs, Math.min(validMs / 3, longestMs));
      slowestGapMs = Math.max(slowestGapMs, gapMs);
    }
    return Math.min(gapMs, validMs);
  }

  private Claim poll(long validMs) {
    long waitMs = waitMs(validMs);
    long withinMs = waitMs + Sidecar.ANSWER_WITHIN_MS;
    if (validMs > 0) {
      withinMs = Math.min(withinMs, validMs); // a frozen sidecar must not delay the end
      if (kind != Kind.TERM) {
        withinMs = validMs; // asking again would add to the load of a slow sidecar
      }
    }
    grace.expect(withinMs);
    Claim claim = send(question() + "&wait=" + durationText(waitMs), withinMs).claim;
    boolean ended = claim.generation == 0 && claim.status == 0 && bound.disconnected();
    return ended ? Claim.refused(409, "the sidecar has ended", "lost") : claim;
  }

  /** Unlocks a run that has succeeded. */
  void recordSuccess() throws NotHeld {
    Reply reply = unlock(0, RECORDED_WITHIN_MS);
    if (!reply.recorded()) {
      String reason = reply.claim.reason;
      String what =
          reason.equals("repeated") ? "the work was done twice" : "the run was not recorded";
      throw new NotHeld(what + ": " + Reply.cause(reply.claim), reason);
    }
  }

  /** Unlocks a run that has failed. */
  void recordFailure() {
    unlock(1, 0);
  }

  /**
   * Unlocks an attempt of a scheduled job that has not succeeded.
   *
   * @param failure may be null. Only its type is sent, because its text may have secrets.
   */
  void recordFailure(int code, Throwable failure) {
    unfollow();
    String error = failure == null ? "" : GrantRequest.encoded(failure.getClass().getName());
    tell("POST /v1/unlock?grant=" + id + "&code=" + code + "&error=" + error, UNLOCK_WITHIN_MS);
    close();
  }

  /** Gives back an attempt whose work never began, so that it does not count. */
  void withdraw() {
    tell("POST /v1/unlock?grant=" + id + "&withdraw=1", UNLOCK_WITHIN_MS);
  }

  /** An earlier interrupt does not prevent the record, and stays set. */
  private Reply unlock(int code, long waitMs) {
    unfollow();
    boolean interrupted = Thread.interrupted();
    String request = "POST /v1/unlock?grant=" + id + "&code=" + code;
    long retryUntil = Sidecar.msSinceBoot() + Math.min(waitMs, Sidecar.ANSWER_WITHIN_MS);
    try {
      while (true) {
        Reply reply = send(request, waitMs + Sidecar.ANSWER_WITHIN_MS);
        if (reply.recording()) {
          continue;
        }
        if (reply.claim.status != 0
            || Sidecar.msSinceBoot() >= retryUntil
            || Thread.currentThread().isInterrupted()) {
          return reply;
        }
        pause(BETWEEN_POLLS_MS);
      }
    } finally {
      close();
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Replaces both limits of a lock's hold. */
  void hold(long atLeastMs, long atMostMs) throws NotHeld {
    String limits =
        "&holdAtLeast=" + durationText(atLeastMs) + "&holdAtMost=" + durationText(atMostMs);
    Claim answer = tell("POST /v1/hold?grant=" + id + limits, VERDICT_WITHIN_MS);
    if (answer.status != 200) {
      SetupException.check(answer);
      throw new NotHeld("the hold was not confirmed: " + answer.why, answer.reason);
    }
  }

  /** Reports that a shard's work has ended unasked. */
  void reportResult(boolean succeeded) {
    tell("POST /v1/result?grant=" + id + "&code=" + (succeeded ? 0 : 1), 0);
  }

  /** Unlocks a lock or shard, or drains a worker, and waits for the deletion of its record. */
  void release() {
    if (!closed.get()) {
      tell("POST /v1/unlock?grant=" + id, UNLOCK_WITHIN_MS);
    }
  }

  /** An earlier interrupt does not prevent the request, and stays set. */
  private Claim tell(String request, long waitMs) {
    boolean interrupted = Thread.interrupted();
    Claim answer = send(request, waitMs + Sidecar.ANSWER_WITHIN_MS).claim;
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return answer;
  }

  /** Unlocks a term that is left normally, so that the pod keeps the lease. */
  synchronized void leave() {
    unfollow();
    release();
    close();
  }

  /** Unlocks at once, by closing the bound connection. That also frees a term's lease. */
  void close() {
    if (!closed.getAndSet(true)) {
      unfollow();
      bound.close();
      Permits.giveBack(kind.permits(sidecar));
    }
  }

  private void unfollow() {
    unlocking = true;
    if (follower != null) {
      follower.stop();
    }
  }

  private Reply send(String request, long withinMs) {
    Reply reply = Reply.to(sidecar, request, withinMs, kind != Kind.TERM, "");
    reply.close();
    return reply;
  }

  private static void pause(long ms) {
    try {
      Thread.sleep(ms);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }
}
