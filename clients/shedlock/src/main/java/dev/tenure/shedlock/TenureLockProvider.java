package dev.tenure.shedlock;

import dev.tenure.Busy;
import dev.tenure.HeldLock;
import dev.tenure.NotHeld;
import dev.tenure.TenureControl;
import java.time.Duration;
import java.util.Optional;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;

/**
 * Gives ShedLock the locks of the sidecar's group. A lock's name is its key. May be shared by
 * threads.
 */
public final class TenureLockProvider implements ExtensibleLockProvider {
  private final TenureControl control;
  private final boolean holdWhileRunning;
  private final boolean fastFailover;
  private final Warnings warnings = new Warnings();

  /** Finds the control socket by the environment. */
  public TenureLockProvider() {
    this("");
  }

  /** @param controlSocket a path; "": TENURE_CONTROL_SOCKET, else the default path. */
  public TenureLockProvider(String controlSocket) {
    this(new TenureControl("", controlSocket), false, false);
  }

  private TenureLockProvider(
      TenureControl control, boolean holdWhileRunning, boolean fastFailover) {
    this.control = control;
    this.holdWhileRunning = holdWhileRunning;
    this.fastFailover = fastFailover;
  }

  /** A provider that does not unlock at lockAtMostFor, but only when the task has returned. */
  public TenureLockProvider holdWhileRunning() {
    return new TenureLockProvider(control, true, fastFailover);
  }

  /**
   * A provider whose locks stay busy for only one lease duration after a freeze or the death of a
   * pod. Tasks can then overlap within lockAtMostFor, so they should use a fence.
   */
  public TenureLockProvider fastFailover() {
    return new TenureLockProvider(control, holdWhileRunning, true);
  }

  /**
   * The lock of the task that runs on this thread, or of the innermost one. It gives the generation
   * and the holder for a fence. Do not close it.
   *
   * @throws IllegalStateException if this thread has none.
   */
  public static HeldLock currentLock() {
    return TaskLock.current();
  }

  /**
   * Tries once. The result is empty only if somebody else has the lock.
   *
   * @throws LockException if that is unknown, or the setup is wrong.
   */
  @Override
  public Optional<SimpleLock> lock(LockConfiguration configuration) {
    String name = configuration.getName();
    TaskLock.closeOverdue(name);
    try {
      return Optional.of(take(name, Limits.of(configuration)));
    } catch (Busy busy) {
      return Optional.empty();
    } catch (NotHeld | IllegalArgumentException error) {
      throw new LockException("cannot lock " + name + ": " + error.getMessage(), error);
    } catch (InterruptedException interrupt) {
      Thread.currentThread().interrupt();
      throw new LockException("cannot lock " + name + ": the thread was interrupted", interrupt);
    }
  }

  private SimpleLock take(String name, Limits limits) throws NotHeld, InterruptedException {
    Limits stored = limits.storable(name, warnings);
    // Any holdAtMost makes the lock of a frozen process lapse after one lease duration.
    Duration atMost = fastFailover ? Duration.ofMillis(1) : stored.atMost();
    HeldLock lock = control.lock(name, Duration.ZERO, stored.atLeast(), atMost);
    return new TaskLock(lock, holdWhileRunning, !fastFailover, warnings).begin(limits, stored);
  }
}
