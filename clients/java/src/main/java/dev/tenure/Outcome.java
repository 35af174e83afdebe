package dev.tenure;

import java.util.function.BooleanSupplier;

/**
 * What {@link Tenure#schedule} reports about an attempt.
 *
 * @param error what the work threw; else null.
 * @param text as reported to the sidecar; "" after a success.
 */
public record Outcome(Status status, Throwable error, String text) {
  /** The sidecar may retry an attempt that has failed, and resume one that was interrupted. */
  public enum Status {
    SUCCEEDED,
    FAILED,
    INTERRUPTED
  }

  /** Calls the work, and judges how it has ended. */
  static Outcome of(ScheduledRunHandle run, ScheduledWork work, BooleanSupplier isCompleted) {
    try {
      work.run(run);
    } catch (Throwable error) {
      Status status = run.ended().isDone() ? Status.INTERRUPTED : Status.FAILED;
      return new Outcome(status, error, error.toString());
    }
    String why = run.ended().getNow(null);
    return why == null || isCompleted.getAsBoolean()
        ? new Outcome(Status.SUCCEEDED, null, "")
        : new Outcome(Status.INTERRUPTED, null, why + "; the work did not call complete()");
  }
}
