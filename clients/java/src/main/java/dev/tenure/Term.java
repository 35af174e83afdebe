package dev.tenure;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * From when this pod was found to hold the lease until it may hold it no more. A term that
 * ended stays ended.
 */
public final class Term implements AutoCloseable, TermHandle, RunHandle {
  /** What a term is for, which decides who unlocks its grant. */
  enum Use {
    /** {@link #close()} unlocks. The program may never call it. */
    HELD,
    /** {@link #close()} unlocks, and the loop calls it when the work has returned. */
    LOOP,
    /** The grant outlasts the term. */
    RUN,
    /** As a run. */
    LOCK,
    /** As a run. The worker logs a loss itself, because its grant also ends after a drain. */
    WORKER
  }

  static final String LEFT = "this term was left";

  private final Grant grant;
  private final CompletableFuture<String> ended = new CompletableFuture<>();
  private final String holder;
  private final String lease;
  private final String runId;
  private final String key;
  private final FencedResource resource;
  private final Use use;
  private final Grace grace; // null unless it is a run or a lock
  private Claim claim;
  private boolean endHeard;
  private volatile boolean completed;

  /** Follows a grant. */
  Term(Grant grant, Claim claim, Use use) {
    this(grant, claim, use, "", "");
  }

  /** Follows the grant of a run or a lock. What it does not have is "". */
  Term(Grant grant, Claim claim, Use use, String runId, String key) {
    this(grant, claim, use, runId, key, heard -> {});
  }

  /** {@code observer} gets the answer to each poll of the grant. */
  Term(Grant grant, Claim claim, Use use, Consumer<Claim> observer) {
    this(grant, claim, use, "", "", observer);
  }

  private Term(
      Grant grant, Claim claim, Use use, String runId, String key, Consumer<Claim> observer) {
    this.grant = grant;
    this.use = use;
    this.grace = use == Use.RUN || use == Use.LOCK ? grant.grace : null;
    this.holder = claim.holder;
    this.lease = claim.lease;
    this.runId = runId;
    this.key = key;
    this.resource =
        key.isEmpty()
            ? FencedResource.lease(grant.sidecar, lease)
            : FencedResource.lock(grant.sidecar, claim, key);
    this.claim = claim;
    // The program's callbacks get their own thread, so that the grant stays alive meanwhile.
    Executor callbacks = task -> Threads.daemon(task).start();
    grant.follow(
        heard -> {
          hear(heard, callbacks, true);
          observer.accept(heard);
        },
        () -> ended.isDone() ? 0 : Math.max(1, msLeft()),
        use == Use.HELD);
  }

  /**
   * What to attach to a write that begins now. Asks the sidecar each time, which takes a
   * second at most, or two beside other calls.
   */
  @Override
  public long generation() throws NotHeld {
    if (!ended.isDone()) {
      Claim now = grant.query();
      hear(now, Runnable::run);
      if (!ended.isDone()) {
        return now.generation();
      }
    }
    throw new NotHeld(ended.join());
  }

  /** What a fence asks for beside the generation. The same for the whole term. */
  @Override
  public String holder() {
    return holder;
  }

  /** The name of the Lease; with slots, that of the slot; for a run by key, "". */
  @Override
  public String lease() {
    return lease;
  }

  /** The id of a run; for any other term, "". */
  @Override
  public String id() {
    return runId;
  }

  /** The key of a run by key; for any other term, "". */
  @Override
  public String key() {
    return key;
  }

  @Override
  public <T, E extends Exception> T fencedResult(Connection connection, SqlFunction<T, E> work)
      throws E, NotHeld, SQLException {
    return FencedTransaction.run(this, resource, connection, work);
  }

  /**
   * Declares that the work of this run is finished, so that it is recorded when the work returns,
   * even after an interrupt or the end of the term. After a loss, it is recorded only if nobody
   * else has had its key or lease.
   *
   * @throws IllegalStateException if this is not the term of a run.
   */
  @Override
  public void complete() {
    if (use != Use.RUN) {
      throw new IllegalStateException("complete() is only for the term that once() passes");
    }
    completed = true;
  }

  boolean isCompleted() {
    return completed;
  }

  /** Completed with the reason when the term ends, also by leaving. */
  @Override
  public CompletableFuture<String> ended() {
    return ended.copy();
  }

  /** Waits until the term ends and returns the reason. Unlike join(), it is interruptible. */
  public String awaitEnd() throws InterruptedException {
    try {
      return ended.get();
    } catch (ExecutionException impossible) {
      throw new IllegalStateException(impossible); // it only completes normally
    }
  }

  /**
   * Leaves the term. The pod keeps the lease for some seconds, so that a waiting pod does not
   * repeat the work. Call it when the work has stopped, also after the term has ended.
   */
  @Override
  public void close() {
    close(LEFT);
  }

  void close(String reason) {
    ended.complete(reason);
    if (ownsGrant()) {
      grant.leave();
    }
  }

  /** Like {@link #close()}, but frees the lease for a waiting pod at once. */
  public void release() {
    ended.complete(LEFT);
    if (ownsGrant()) {
      grant.close();
    }
  }

  private boolean ownsGrant() {
    return use == Use.HELD || use == Use.LOOP;
  }

  /** Queries once more. Null if the term has lasted until now. An interrupt stays set. */
  String whyEnded() {
    if (!ended.isDone()) {
      boolean interrupted = Thread.interrupted();
      hear(grant.query(), Runnable::run);
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
    return ended.getNow(null);
  }

  /**
   * What an answer means for this term. Without one, what was told last is good until its
   * time.
   */
  private void hear(Claim heard, Executor callbacks) {
    hear(heard, callbacks, false);
  }

  /** Only a poll gets the grace after a stall: the work may give up on a failed query. */
  private void hear(Claim heard, Executor callbacks, boolean polled) {
    if (grace != null && heard.generation != 0) {
      grace.answered();
    }
    String why = null;
    boolean first;
    synchronized (this) {
      if (heard.generation != 0
          && (heard.generation != claim.generation
              || !heard.holder.equals(holder)
              || !heard.lease.equals(lease))) {
        why = "generation " + heard.generation + " began";
      } else if (heard.untilMs > claim.untilMs) {
        claim = heard;
      } else if (heard.status != 0) {
        why = heard.why;
      }
      if (why == null && (polled ? msLeft() : claim.msLeft()) == 0) {
        why = use == Use.RUN ? Grace.UNCONFIRMED : Claim.TOO_LATE;
      }
      first = why != null && !endHeard;
      endHeard |= first;
    }
    if (why != null && !ended.isDone()) {
      String reason = why;
      CompletableFuture<Void> started = new CompletableFuture<>();
      callbacks.execute(
          () -> {
            started.complete(null);
            ended.complete(reason); // the first reason stays
          });
      started.join(); // hundreds of locks that spin would starve the threads that they wait for
      while (!ended.isDone()) {
        Thread.yield(); // join() could run the callbacks on this thread
      }
      // After the signal, which a slow logger must not delay. A handover is no loss.
      if (first && use != Use.WORKER && !heard.reason.equals("draining")) {
        String cause = why.equals(heard.why) ? Reply.cause(heard) : why;
        Log.warn("lost " + grant.description + ": " + cause);
      }
    }
  }

  private synchronized long msLeft() {
    return grace == null ? claim.msLeft() : grace.msLeft(claim);
  }
}
