package dev.tenure;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * What {@link Tenure#schedule} reports about an attempt.
 *
 * @param error what the work threw; else null.
 * @param text for the log; "" after a success. The sidecar gets only the type of the error.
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
      boolean interrupted = run.ended().isDone() || isFromLoss(error);
      Status status = interrupted ? Status.INTERRUPTED : Status.FAILED;
      return new Outcome(status, error, error.toString());
    }
    String why = run.ended().getNow(null);
    return why == null || isCompleted.getAsBoolean()
        ? new Outcome(Status.SUCCEEDED, null, "")
        : new Outcome(Status.INTERRUPTED, null, why + "; the work did not call complete()");
  }

  /** Whether a NotHeld has caused it. A busy key and the fence's refusal need not pass. */
  private static boolean isFromLoss(Throwable error) {
    Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    for (Throwable each = error; each != null && seen.add(each); each = each.getCause()) {
      if (each instanceof NotHeld notHeld) {
        return !(each instanceof Busy) && !notHeld.isRefusalOfFence;
      }
    }
    return false;
  }
}
