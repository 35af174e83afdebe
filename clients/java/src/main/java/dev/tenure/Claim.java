package dev.tenure;

/** One answer, good for as long as the sidecar said. */
public final class Claim {
  static final String TOO_LATE = "past the time it was told";
  static final String NO_ANSWER = "no answer within a second";

  final long generation; // 0: not held
  final String holder;
  final String lease;
  final long untilMs; // of Sidecar.msSinceBoot()
  final String why;
  final int status; // of a refusal; 0: none was heard
  final String reason; // of a refused grant, as one word; else ""
  final String document; // the response from a grant's route; else ""

  private Claim(
      long generation,
      String holder,
      String lease,
      long untilMs,
      String why,
      int status,
      String reason,
      String document) {
    this.generation = generation;
    this.holder = holder;
    this.lease = lease;
    this.untilMs = untilMs;
    this.why = why;
    this.status = status;
    this.reason = reason;
    this.document = document;
  }

  static Claim held(long generation, String holder, String lease, long untilMs) {
    return new Claim(generation, holder, lease, untilMs, "", 0, "", "");
  }

  static Claim refused(int status, String why) {
    return refused(status, why, "");
  }

  static Claim refused(int status, String why, String reason) {
    return new Claim(0, "", "", 0, why, status, reason, "");
  }

  Claim with(String document) {
    return new Claim(generation, holder, lease, untilMs, why, status, reason, document);
  }

  /** Whether this is a refusal that a later request may not get. */
  boolean isTemporary() {
    return status == 409 || status == 503;
  }

  /** No answer, or none that is understood. */
  public static Claim none(String why) {
    return refused(0, why);
  }

  /** What to attach to a write that begins now. */
  public long generation() throws NotHeld {
    if (generation == 0) {
      throw new NotHeld(why);
    }
    if (msLeft() == 0) {
      throw new NotHeld(TOO_LATE);
    }
    return generation;
  }

  /** As a term's; "" if not held. */
  public String holder() {
    return holder;
  }

  /** As a term's; "" if not held. */
  public String lease() {
    return lease;
  }

  /** How long it is still good, if nothing takes the lease away; 0: it is not. */
  public long msLeft() {
    return generation == 0 ? 0 : Math.max(0, untilMs - Sidecar.msSinceBoot());
  }
}
