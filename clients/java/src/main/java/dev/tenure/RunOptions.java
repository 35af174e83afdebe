package dev.tenure;

import java.time.Duration;
import java.util.Objects;

/**
 * The options of {@link TenureControl#once(String, RunOptions, Work)}. Immutable: each method
 * returns a copy.
 */
public final class RunOptions {
  final String key; // null: under the lease
  private final Duration timeout; // null: the call's default
  final boolean lapse;

  /** A run that does not lapse. For {@code once}, it is under the lease and has no timeout. */
  public RunOptions() {
    this(null, null, false);
  }

  private RunOptions(String key, Duration timeout, boolean lapse) {
    this.key = key;
    this.timeout = timeout;
    this.lapse = lapse;
  }

  /**
   * Runs under the lock {@code key} of the sidecar's group, and needs no lease. Each key has its
   * own records. The run keeps its key through an outage until the work returns; see {@link
   * Term#complete()}.
   */
  public RunOptions key(String key) {
    return new RunOptions(Arguments.key(key), timeout, lapse);
  }

  /** The longest wait for the run to begin. Zero is one try. */
  public RunOptions timeout(Duration timeout) {
    return new RunOptions(key, Objects.requireNonNull(timeout, "timeout"), lapse);
  }

  Duration timeoutOr(Duration fallback) {
    return timeout == null ? fallback : timeout;
  }

  /** Whether another caller may take over when this process is frozen for a lease duration. */
  public RunOptions lapse(boolean lapse) {
    return new RunOptions(key, timeout, lapse);
  }
}
