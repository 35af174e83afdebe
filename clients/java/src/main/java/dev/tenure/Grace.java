package dev.tenure;

/** Gives the sidecar a second to confirm a run or a lock after this process has stalled. */
final class Grace {
  static final String UNCONFIRMED = Claim.TOO_LATE + ": the sidecar did not confirm the run";

  /** Without a response, so that constant stalls do not hide a silent sidecar. */
  private static final int MOST_GRACES = 3;

  private long dueMs = Long.MAX_VALUE; // when the follower's wait ends, at the latest
  private long untilMs;
  private int used;

  /** Announces a wait of the follower. Waking late from it is a stall. */
  synchronized void expect(long waitMs) {
    dueMs = Sidecar.msSinceBoot() + Math.max(0, waitMs);
  }

  /** Notes a response that has the grant, however old it is. */
  synchronized void answered() {
    used = 0;
  }

  /** How long the term lasts without a newer response than {@code last}. */
  synchronized long msLeft(Claim last) {
    long now = Sidecar.msSinceBoot();
    long end = Math.max(last.untilMs, untilMs);
    boolean stalled = now > Math.min(dueMs, end) + Sidecar.STALLED_MS;
    if (stalled && end < now + Sidecar.ANSWER_WITHIN_MS && used < MOST_GRACES) {
      end = now + Sidecar.ANSWER_WITHIN_MS;
      dueMs = end;
      untilMs = end;
      used++;
    }
    return Math.max(0, end - now);
  }
}
