package dev.tenure;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A lock that this caller holds. A lock that ended stays ended. May be shared by threads. */
public final class HeldLock implements AutoCloseable, LockHandle {
  private final Grant grant;
  private final Term term;
  private boolean closed;
  private String lost; // why, once it is closed; null if it was held throughout

  HeldLock(String key, Grant grant, Claim claim) {
    this.grant = grant;
    this.term = new Term(grant, claim, Term.Use.LOCK, "", key);
  }

  /** What to attach to a write that begins now. Asks the sidecar each time. */
  @Override
  public long generation() throws NotHeld {
    return term.generation();
  }

  /** What a fence asks for beside the generation. It differs for each grant. */
  @Override
  public String holder() {
    return term.holder();
  }

  @Override
  public String key() {
    return term.key();
  }

  @Override
  public <T, E extends Exception> T fencedResult(Connection connection, SqlFunction<T, E> work)
      throws E, NotHeld, SQLException {
    return term.fencedResult(connection, work);
  }

  /** Completed with the reason when the lock is lost or closed. */
  @Override
  public CompletableFuture<String> ended() {
    return term.ended();
  }

  /** Waits until the lock ends and returns the reason. Unlike join(), it is interruptible. */
  public String awaitEnd() throws InterruptedException {
    return term.awaitEnd();
  }

  /**
   * Replaces both limits of {@link TenureControl#lock(String, Duration, Duration, Duration)},
   * counted from now. It also works after a loss, while the key is still kept.
   *
   * @throws NotHeld if the key is not kept any more, or the change was not confirmed.
   * @throws SetupException if the API server forbids the change.
   */
  public void hold(Duration holdAtLeast, Duration holdAtMost) throws NotHeld {
    long atLeastMs = Arguments.holdMs("holdAtLeast", holdAtLeast);
    grant.hold(atLeastMs, Arguments.holdMs("holdAtMost", holdAtMost));
  }

  /**
   * Unlocks. Call it when the work has stopped, also after the lock has ended.
   *
   * @throws NotHeld if the lock was lost before it was first closed.
   */
  @Override
  public void close() throws NotHeld {
    close(Term.LEFT);
  }

  /** As {@link #close()}, with the reason that {@link #generation()} and {@link #ended()} give. */
  public synchronized void close(String reason) throws NotHeld {
    if (!closed) {
      closed = true;
      lost = term.whyEnded();
      term.close(reason);
      grant.release();
      grant.close();
    }
    if (lost != null) {
      throw new NotHeld("the lock ended before it was closed: " + lost);
    }
  }
}
