package dev.tenure;

/** Somebody else has the lock. Any other NotHeld from {@code lock} leaves that unknown. */
public final class Busy extends NotHeld {
  private static final long serialVersionUID = 1;

  private final String holder;

  /** @param holder see {@link #holder()}. */
  public Busy(String why, String holder) {
    super(why, "busy");
    this.holder = holder;
  }

  /** The identity of the sidecar that holds it; "" if that is not known. */
  public String holder() {
    return holder;
  }
}
