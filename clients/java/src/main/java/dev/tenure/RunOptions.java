package dev.tenure;

import java.time.Duration;
import java.util.Objects;

/**
 * The options of {@link TenureControl#once(String, RunOptions, Work)}. Immutable: each method
 * returns a copy.
 */
public final class RunOptions {
  final String key; // null: under the lease
  final Duration timeout;
  final boolean lapse;

  /** A run under the lease, with no timeout, that does not lapse. */
  public RunOptions() {
    this(null, TenureControl.NO_LIMIT, false);
  }

  private RunOptions(String key, Duration timeout, boolean lapse) {
    this.key = key;
    this.timeout = timeout;
    this.lapse = lapse;
  }

  /**
   * Runs under the lock {@code key} of the sidecar's group, and needs no lease. Each key has its
   * own records.
   */
  public RunOptions key(String key) {
    return new RunOptions(Arguments.key(key), timeout, lapse);
  }

  /** The longest wait for the run to begin. Zero is one try. */
  public RunOptions timeout(Duration timeout) {
    return new RunOptions(key, Objects.requireNonNull(timeout, "timeout"), lapse);
  }

  /** Whether another caller may take over when this process is frozen for a lease duration. */
  public RunOptions lapse(boolean lapse) {
    return new RunOptions(key, timeout, lapse);
  }
}
