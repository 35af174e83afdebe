package dev.tenure;

/** The pod, its sidecar or the fence is not set up for this call, so a retry cannot help. */
public final class SetupException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  public SetupException(String message, Throwable cause) {
    super(message, cause);
  }

  public SetupException(String message) {
    super(message);
  }

  /** Throws unless the sidecar may answer the same request differently later. */
  static void check(Claim refusal) {
    if (refusal.status == 0 || (refusal.isTemporary() && !refusal.reason.equals("forbidden"))) {
      return;
    }
    throw refusal.status == 400
        ? new IllegalArgumentException(refusal.why)
        : new SetupException(refusal.why);
  }
}
