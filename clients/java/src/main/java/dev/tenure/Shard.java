package dev.tenure;

import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;

/** A shard that this pod holds. May be shared by threads. */
public final class Shard implements ShardHandle {
  static final String DRAINING = "the shard is draining";

  private static final long FIRST_BACKOFF_MS = 1000;
  private static final long LONGEST_BACKOFF_MS = 30_000;
  private static final long QUERY_FOR_MS = 10_000;
  private static final long BETWEEN_QUERIES_NS = 100_000_000;

  /** The grant whose work may run in this process, by socket and shard number. */
  private static final Map<Object, Shard> RUNNING = new ConcurrentHashMap<>();

  final Reply.ListedShard listed;
  private final int count;
  private final Grant grant;
  private final FencedResource resource;
  private final CompletableFuture<String> stopReason = new CompletableFuture<>();
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final AtomicReference<String> lost = new AtomicReference<>();

  /** Completed when the work has returned and the shard is unlocked. */
  final CompletableFuture<Void> finished = new CompletableFuture<>();

  Shard(Reply.ListedShard listed, int count, Grant grant, FencedResource resource) {
    this.listed = listed;
    this.count = count;
    this.grant = grant;
    this.resource = resource;
  }

  /** From 0 to count() - 1. */
  @Override
  public int number() {
    return listed.number();
  }

  /** The number of shards in the group. */
  @Override
  public int count() {
    return count;
  }

  /**
   * What to attach to a write that begins now. Asks the sidecar each time. It stays valid while the
   * shard drains, for a last checkpoint. It waits about 10 seconds for a slow sidecar.
   */
  @Override
  public long generation() throws NotHeld {
    // All shards may ask at once, and a slow response must not cost a checkpoint.
    long until = Sidecar.msSinceBoot() + QUERY_FOR_MS;
    while (lost.get() == null) {
      Claim now = grant.query();
      boolean givenUp = Sidecar.msSinceBoot() >= until || Thread.currentThread().isInterrupted();
      if (now.status != 0) {
        loseAlone(now.why);
      } else if (now.msLeft() == 0 && !givenUp) {
        LockSupport.parkNanos(BETWEEN_QUERIES_NS);
      } else if (lost.get() == null) {
        return now.generation();
      }
    }
    throw new NotHeld(lost.get());
  }

  /** What a fence asks for beside the generation. It differs for each grant. */
  @Override
  public String holder() {
    return listed.holder();
  }

  @Override
  public <T, E extends Exception> T fencedResult(Connection connection, SqlFunction<T, E> work)
      throws E, NotHeld, SQLException {
    return FencedTransaction.run(this, resource, connection, work);
  }

  /** Whether the work must stop, because the shard drains or is lost. */
  @Override
  public boolean isStopping() {
    return stopReason.isDone();
  }

  /** Completed with the reason when the work must stop. */
  public CompletableFuture<String> stopping() {
    // The program's callbacks get their own thread, so that the shards stay alive meanwhile.
    return isStopping()
        ? stopReason.copy()
        : stopReason.thenApplyAsync(why -> why, task -> Threads.daemon(task).start());
  }

  /** Waits until the work must stop, for that long at most. Returns whether it must. */
  @Override
  public boolean awaitStop(Duration timeout) throws InterruptedException {
    return stopped.await(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
  }

  void stop(String why) {
    boolean first = stopReason.complete(why);
    stopped.countDown();
    if (first && !finished.isDone()) {
      String message = "the work of shard %d has not returned %d s after it was told to stop: %s";
      Future<?> reminder =
          Log.remind(Level.WARNING, seconds -> message.formatted(number(), seconds, why));
      finished.thenRun(() -> reminder.cancel(false));
    }
  }

  /** False if it was lost or unlocked before. */
  boolean lose(String why) {
    boolean first = lost.compareAndSet(null, why);
    stop(why);
    return first;
  }

  /** For a loss that the worker's own log line does not cover. */
  void loseAlone(String why) {
    if (lose(why)) {
      logLoss(why);
    }
  }

  void logLoss(String why) {
    Log.warn("lost " + grant.description + ": " + why);
  }

  /** Repeats the work until it is stopped, and then unlocks the shard. */
  void run(ShardWork work) {
    Object place = List.of(grant.sidecar.address, number());
    try {
      awaitEarlierWork(place);
      long backoffMs = FIRST_BACKOFF_MS;
      while (!isStopping()) {
        long began = Sidecar.msSinceBoot();
        attempt(work);
        if (Sidecar.msSinceBoot() - began >= LONGEST_BACKOFF_MS) {
          backoffMs = FIRST_BACKOFF_MS;
        }
        backOff(backoffMs);
        backoffMs = Math.min(2 * backoffMs, LONGEST_BACKOFF_MS);
      }
      lose("the shard was unlocked");
      grant.release();
    } finally {
      RUNNING.remove(place, this);
      finished.complete(null);
    }
  }

  /** Takes the place, unless it is stopped first. Failures make the sidecar try another pod. */
  private void awaitEarlierWork(Object place) {
    long backoffMs = FIRST_BACKOFF_MS;
    for (Shard earlier; !isStopping() && (earlier = RUNNING.putIfAbsent(place, this)) != null; ) {
      CompletableFuture<Object> change = CompletableFuture.anyOf(earlier.finished, stopReason);
      change.completeOnTimeout(null, backoffMs, TimeUnit.MILLISECONDS).join();
      if (!earlier.finished.isDone() && !isStopping()) {
        Log.warn("shard " + number() + " cannot start: its earlier work has not returned");
        grant.reportResult(false);
        backoffMs = Math.min(2 * backoffMs, LONGEST_BACKOFF_MS);
      }
    }
  }

  private void attempt(ShardWork work) {
    boolean succeeded = false;
    try {
      work.run(this);
      succeeded = true;
    } catch (Throwable failure) { // also an Error: nothing else would serve this shard
      if (!isStopping() || !(failure instanceof NotHeld)) {
        Log.warn("shard " + number() + " failed", failure);
      }
    }
    if (!isStopping()) {
      grant.reportResult(succeeded);
    }
  }

  private void backOff(long ms) {
    Thread.interrupted(); // one that the work left behind
    try {
      awaitStop(Duration.ofMillis(ms));
    } catch (InterruptedException late) {
      // It was meant for the work, which has returned.
    }
  }
}
