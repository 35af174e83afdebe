package dev.tenure;

import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Repeats the poll of one grant until it is stopped, usually in a virtual thread.
 *
 * <p>Virtual threads are not preempted, so a program that computes in its own can occupy every
 * carrier for longer than a grant lasts. While the virtual thread is overdue, a platform thread
 * therefore polls too.
 */
final class Follower {
  private static final ScheduledExecutorService TIMER = Threads.timer();

  private final long firstPauseMs;
  private final LongSupplier poll;
  private final LongSupplier allowedMs;
  private volatile Thread virtual;
  private volatile Thread platform;
  private volatile Future<?> nextCheck;
  private volatile long dueNs; // when the virtual thread must have finished its next poll
  private volatile boolean stopped;

  /**
   * @param poll returns the milliseconds until the next poll.
   * @param allowedMs how long a poll may take before it is overdue.
   */
  Follower(long firstPauseMs, LongSupplier poll, LongSupplier allowedMs) {
    this.firstPauseMs = firstPauseMs;
    this.poll = poll;
    this.allowedMs = allowedMs;
  }

  /** Two polls may then overlap. */
  void startVirtual() {
    expectPollAfter(firstPauseMs);
    virtual = Thread.ofVirtual().name("tenure-query").unstarted(this::follow);
    watch();
    virtual.start();
  }

  /** Polls never overlap. */
  void startPlatform() {
    platform = Threads.daemon(this::follow);
    platform.start();
  }

  /** Also ends a poll that is waiting. */
  void stop() {
    stopped = true;
    platform.interrupt();
    if (virtual != null) {
      virtual.interrupt();
      nextCheck.cancel(false);
    }
  }

  private void follow() {
    long pauseMs = firstPauseMs;
    while (rest(pauseMs)) {
      pauseMs = poll.getAsLong();
      expectPollAfter(pauseMs);
    }
  }

  private void expectPollAfter(long pauseMs) {
    dueNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(pauseMs + allowedMs.getAsLong());
  }

  private long nsUntilDue() {
    return dueNs - System.nanoTime();
  }

  private void watch() {
    // Not made by the timer, so that it inherits the caller's class loader and thread locals.
    platform = Threads.daemon(this::substitute);
    checkLater();
  }

  private void checkLater() {
    nextCheck = TIMER.schedule(this::check, nsUntilDue(), TimeUnit.NANOSECONDS);
  }

  private void check() {
    if (stopped) {
      return;
    }
    if (nsUntilDue() > 0) {
      checkLater();
    } else {
      platform.start();
    }
  }

  private void substitute() {
    long pauseMs = 0;
    while (rest(pauseMs) && nsUntilDue() <= 0) {
      pauseMs = poll.getAsLong();
    }
    watch();
  }

  /** False if it is stopped. */
  private boolean rest(long ms) {
    try {
      Thread.sleep(Math.max(0, ms));
    } catch (InterruptedException byStop) {
      // The flag is set by now.
    }
    return !stopped;
  }
}
