package dev.tenure.shedlock;

import dev.tenure.HeldLock;
import dev.tenure.NotHeld;
import dev.tenure.SetupException;
import java.time.Duration;
import java.time.Instant;
import java.util.Deque;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;

/**
 * The lock of one run of a task, with ShedLock's time limits. A lost lock is not closed before the
 * task returns or lockAtMostFor passes, because closing lets the sidecar free the key.
 */
final class TaskLock {
  private static final ScheduledThreadPoolExecutor TIMER = timer();
  private static final String EXPIRED =
      "the task ran longer than lockAtMostFor: raise it, or use holdWhileRunning()";
  private static final String FINISHED = "the task has ended";

  /** The locks that wait for the timer, or that it is closing. */
  private static final Set<TaskLock> TIMED = ConcurrentHashMap.newKeySet();

  /** Innermost first. Another thread may unlock, and so remove one. */
  private static final ThreadLocal<Deque<HeldLock>> OF_THREAD =
      ThreadLocal.withInitial(ConcurrentLinkedDeque::new);

  private final Deque<HeldLock> ofOwner = OF_THREAD.get();
  private final HeldLock lock;
  private final boolean holdWhileRunning;
  private final boolean storesLimits;
  private final Warnings warnings;
  private volatile Instant closesAt = Instant.MAX;
  private Instant atLeastUntil;
  private Instant storedAtLeastUntil; // by the lock's record
  private Future<?> expiry; // null until the timer is needed
  private boolean finished;

  /** @param storesLimits the record has lockAtMostFor, so an extension must change it. */
  TaskLock(HeldLock lock, boolean holdWhileRunning, boolean storesLimits, Warnings warnings) {
    this.lock = lock;
    this.holdWhileRunning = holdWhileRunning;
    this.storesLimits = storesLimits;
    this.warnings = warnings;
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

  /** The timer can be late, and a try must not find the key busy for that reason. */
  static void closeOverdue(String key) {
    for (TaskLock task : TIMED) {
      if (task.lock.key().equals(key)) {
        task.expireIfDue(ClockProvider.now());
      }
    }
  }

  /**
   * Counts the limits from now, as the sidecar does: a try can take long, and a task must not begin
   * with a lock that has expired.
   */
  synchronized SimpleLock begin(Limits limits, Limits stored) {
    Instant now = ClockProvider.now();
    storedAtLeastUntil = now.plus(stored.atLeast());
    return apply(limits, now);
  }

  /** The handle can be unlocked or extended once. */
  private SimpleLock apply(Limits limits, Instant from) {
    atLeastUntil = from.plus(limits.atLeast());
    cancelExpiry();
    if (!holdWhileRunning) {
      closeAt(from.plus(limits.atMost()));
    }
    return new Handle();
  }

  /** Not an AbstractSimpleLock, which cannot be unlocked after a failed extension. */
  private final class Handle implements SimpleLock {
    private boolean used;

    @Override
    public synchronized void unlock() {
      checkUnused();
      used = true;
      finish();
    }

    @Override
    public synchronized Optional<SimpleLock> extend(Duration atMostFor, Duration atLeastFor) {
      checkUnused();
      // ShedLock's constructor checks the limits.
      var checked = new LockConfiguration(ClockProvider.now(), lock.key(), atMostFor, atLeastFor);
      Optional<SimpleLock> next =
          renew(new Limits(checked.getLockAtLeastFor(), checked.getLockAtMostFor()));
      used = next.isPresent();
      return next;
    }

    private void checkUnused() {
      if (used) {
        throw new IllegalStateException(lock.key() + " has already been unlocked or extended");
      }
    }
  }

  private synchronized Optional<SimpleLock> renew(Limits limits) {
    Instant now = ClockProvider.now();
    expireIfDue(now);
    if (finished) {
      return Optional.empty();
    }
    try {
      if (storesLimits) {
        store(limits, now);
      } else {
        lock.generation(); // the new limits last only while the lock does
      }
    } catch (NotHeld | SetupException unconfirmed) {
      Warnings.log("cannot extend " + lock.key() + ": " + unconfirmed.getMessage());
      return Optional.empty();
    }
    return Optional.of(apply(limits, now));
  }

  private void store(Limits limits, Instant now) throws NotHeld {
    Limits stored = limits.storable(lock.key(), warnings);
    lock.hold(stored.atLeast(), stored.atMost());
    storedAtLeastUntil = now.plus(stored.atLeast());
  }

  private void closeAt(Instant limit) {
    closesAt = limit;
    TIMED.add(this);
    expiry = schedule(limit, () -> expire(limit));
  }

  /** Not synchronized, so that a try does not wait for the extension of a lock that lasts. */
  private void expireIfDue(Instant now) {
    Instant limit = closesAt;
    if (!now.isBefore(limit)) {
      expire(limit);
    }
  }

  private synchronized void expire(Instant limit) {
    if (!limit.equals(closesAt)) {
      return; // An extension or the end of the task came first.
    }
    if (finished) {
      close(FINISHED);
    } else {
      finished = true;
      Warnings.log(lock.key() + " is unlocked, because " + EXPIRED);
      close(EXPIRED);
    }
  }

  private synchronized void finish() {
    ofOwner.remove(lock);
    cancelExpiry();
    if (finished) {
      return;
    }
    finished = true;
    // This process keeps the part of lockAtLeastFor that the record lacks.
    if (atLeastUntil.isAfter(storedAtLeastUntil) && atLeastUntil.isAfter(ClockProvider.now())) {
      closeAt(atLeastUntil);
    } else {
      close(FINISHED);
    }
  }

  private void cancelExpiry() {
    if (expiry != null) {
      expiry.cancel(false);
    }
  }

  /** It must not throw: ShedLock unlocks in a finally block, which would hide the task's error. */
  private void close(String reason) {
    try {
      lock.close(reason);
    } catch (NotHeld lost) {
      // The client has logged the loss.
    } finally {
      TIMED.remove(this);
    }
  }

  private static Future<?> schedule(Instant instant, Runnable action) {
    long delayNs = TimeUnit.NANOSECONDS.convert(Duration.between(ClockProvider.now(), instant));
    return TIMER.schedule(action, delayNs, TimeUnit.NANOSECONDS);
  }

  private static ScheduledThreadPoolExecutor timer() {
    var daemons = Thread.ofPlatform().name("tenure-shedlock").daemon().factory();
    // Several threads, because closing waits for the sidecar.
    var timer = new ScheduledThreadPoolExecutor(4, daemons);
    timer.setRemoveOnCancelPolicy(true);
    timer.setKeepAliveTime(1, TimeUnit.MINUTES);
    timer.allowCoreThreadTimeOut(true);
    return timer;
  }
}
