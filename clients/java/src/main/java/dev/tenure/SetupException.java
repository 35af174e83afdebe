package dev.tenure;

/** The pod, its sidecar or the fence is not set up for this call, so a retry cannot help. */
public final class SetupException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  private final boolean sidecarTooOld;

  public SetupException(String message, Throwable cause) {
    super(message, cause);
    this.sidecarTooOld = false;
  }

  public SetupException(String message) {
    this(message, false);
  }

  private SetupException(String message, boolean sidecarTooOld) {
    super(message);
    this.sidecarTooOld = sidecarTooOld;
  }

  /** Throws unless the sidecar may answer the same request differently later. */
  static void check(Claim refusal, Sidecar sidecar, String feature) {
    if (refusal.status == 0 || (refusal.isTemporary() && !refusal.reason.equals("forbidden"))) {
      return;
    }
    boolean unknownRoute = refusal.status == 404 && refusal.reason.isEmpty();
    if (unknownRoute || (refusal.status == 400 && refusal.why.contains("no parameter "))) {
      throw new SetupException(
          "the sidecar at " + sidecar.address + " is too old for " + feature + ": upgrade it",
          true);
    }
    throw refusal.status == 400
        ? new IllegalArgumentException(refusal.why)
        : new SetupException(refusal.why);
  }

  /** Whether the sidecar's release lacks the feature that the call needs. */
  public boolean isSidecarTooOld() {
    return sidecarTooOld;
  }
}
