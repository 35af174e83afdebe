package dev.tenure.shedlock;

import dev.tenure.HeldLock;
import dev.tenure.NotHeld;
import java.time.Duration;
import java.time.Instant;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;

/** The lock of one run of a task, with ShedLock's time limits. */
final class TaskLock {
  private static final ScheduledThreadPoolExecutor TIMER = timer();
  private static final String EXPIRED =
      "the task ran longer than lockAtMostFor: raise it, or use holdWhileRunning()";
  private static final String FINISHED = "the task has ended";

  /** Innermost first. Another thread may unlock, and so remove one. */
  private static final ThreadLocal<Deque<HeldLock>> OF_THREAD =
      ThreadLocal.withInitial(ConcurrentLinkedDeque::new);

  private final Deque<HeldLock> ofOwner = OF_THREAD.get();
  private final HeldLock lock;
  private final boolean holdWhileRunning;
  private final Instant recordedAtLeastUntil;
  private Future<?> expiry; // null with holdWhileRunning

  TaskLock(HeldLock lock, LockConfiguration configuration, boolean holdWhileRunning) {
    this.lock = lock;
    this.holdWhileRunning = holdWhileRunning;
    this.recordedAtLeastUntil = configuration.getLockAtLeastUntil();
    ofOwner.push(lock);
  }

  static HeldLock current() {
    HeldLock innermost = OF_THREAD.get().peek();
    if (innermost == null) {
      throw new IllegalStateException(
          "this thread has no lock: call currentLock() on the thread of the locked task");
    }
    return innermost;
  }

  /** Zero if the instant has passed. */
  static Duration until(Instant instant) {
    Duration left = Duration.between(ClockProvider.now(), instant);
    return left.isNegative() ? Duration.ZERO : left;
  }

  /** Applies these limits. The handle can be unlocked or extended once. */
  synchronized SimpleLock handle(LockConfiguration limits) {
    if (!holdWhileRunning) {
      expiry = closeAt(limits.getLockAtMostUntil(), EXPIRED);
    }
    return new Handle(limits.getLockAtLeastUntil());
  }

  /** Not an AbstractSimpleLock, which cannot be unlocked after a failed extension. */
  private final class Handle implements SimpleLock {
    private final Instant atLeastUntil;
    private boolean used;

    Handle(Instant atLeastUntil) {
      this.atLeastUntil = atLeastUntil;
    }

    @Override
    public synchronized void unlock() {
      checkUnused();
      used = true;
      finish(atLeastUntil);
    }

    @Override
    public synchronized Optional<SimpleLock> extend(Duration atMostFor, Duration atLeastFor) {
      checkUnused();
      Optional<SimpleLock> next =
          renew(new LockConfiguration(ClockProvider.now(), lock.key(), atMostFor, atLeastFor));
      used = next.isPresent();
      return next;
    }

    private void checkUnused() {
      if (used) {
        throw new IllegalStateException(lock.key() + " has already been unlocked or extended");
      }
    }
  }

  private synchronized Optional<SimpleLock> renew(LockConfiguration limits) {
    try {
      lock.generation();
    } catch (NotHeld unconfirmed) {
      return Optional.empty();
    }
    return expiry == null || expiry.cancel(false) ? Optional.of(handle(limits)) : Optional.empty();
  }

  private synchronized void finish(Instant atLeastUntil) {
    ofOwner.remove(lock);
    if (expiry != null) {
      expiry.cancel(false);
    }
    // A record cannot be changed, so this process keeps what an extension has added.
    if (atLeastUntil.isAfter(recordedAtLeastUntil) && !until(atLeastUntil).isZero()) {
      closeAt(atLeastUntil, FINISHED);
    } else {
      close(FINISHED);
    }
  }

  /** It must not throw: ShedLock unlocks in a finally block, which would hide the task's error. */
  private void close(String reason) {
    try {
      lock.close(reason);
    } catch (NotHeld lost) {
      System.getLogger(TenureLockProvider.class.getName())
          .log(System.Logger.Level.WARNING, lock.key() + ": " + lost.getMessage());
    }
  }

  private Future<?> closeAt(Instant instant, String reason) {
    long delayNs = TimeUnit.NANOSECONDS.convert(until(instant));
    return TIMER.schedule(() -> close(reason), delayNs, TimeUnit.NANOSECONDS);
  }

  private static ScheduledThreadPoolExecutor timer() {
    // Several threads, because closing waits for the sidecar.
    var timer = new ScheduledThreadPoolExecutor(4, TaskLock::daemon);
    timer.setRemoveOnCancelPolicy(true);
    timer.setKeepAliveTime(1, TimeUnit.MINUTES);
    timer.allowCoreThreadTimeOut(true);
    return timer;
  }

  private static Thread daemon(Runnable task) {
    Thread thread = new Thread(task, "tenure-shedlock");
    thread.setDaemon(true);
    return thread;
  }
}
