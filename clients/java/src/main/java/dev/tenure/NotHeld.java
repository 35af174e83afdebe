package dev.tenure;

/** There is no authority to write; the message says why. */
public class NotHeld extends Exception {
  private static final long serialVersionUID = 1;

  private final String reason;
  boolean isRefusalOfFence;

  /** A loss without a keyword. */
  public NotHeld(String why) {
    this(why, "");
  }

  /** @param reason see {@link #reason()}. */
  public NotHeld(String why, String reason) {
    super(why);
    this.reason = reason;
  }

  /** @param cause such as a database's refusal. */
  public NotHeld(String why, Throwable cause) {
    super(why, cause);
    this.reason = "";
  }

  /**
   * The sidecar's keyword, if it refused a grant, a hold or the record of a run; else "". It is
   * "repeated" if another caller has completed the same run.
   */
  public String reason() {
    return reason;
  }
}
