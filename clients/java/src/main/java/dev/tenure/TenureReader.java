package dev.tenure;

import java.time.Duration;
import java.util.Objects;
import java.util.function.Predicate;

/** Asks one sidecar about one lease. May be shared by threads. */
public final class TenureReader {
  /** Between questions while not held and nothing comes. */
  private static final long UNHEARD_MS = 20_000;

  /** The least time between the starts of two terms, so that short work does not spin. */
  private static final long BETWEEN_TERMS_MS = 1000;

  private final Sidecar real;

  /** @param lease needed only where the sidecar has several; else "". */
  public TenureReader(String lease) {
    this(lease, "");
  }

  /** @param address the path of a Unix socket, or "127.0.0.1:7421"; "": by the environment. */
  public TenureReader(String lease, String address) {
    this.real = new Sidecar(lease, address);
  }

  /**
   * Waits until this pod holds the lease.
   *
   * @throws SetupException if the sidecar does not have this lease.
   */
  public Term held() throws InterruptedException {
    return held(Term.Use.HELD);
  }

  /**
   * Waits for that long at most.
   *
   * @throws NotHeld if this pod did not hold the lease in that time.
   * @throws SetupException if the sidecar does not have this lease.
   */
  public Term held(Duration timeout) throws InterruptedException, NotHeld {
    long timeoutMs = Arguments.timeoutMs(timeout);
    GrantRequest.Result result = acquire(timeoutMs);
    if (result.grant() == null) {
      Claim refusal = result.claim();
      String remedy =
          refusal.status == 409
              ? "use a longer timeout, or move the lease with `tenure hand-over`"
              : "check the sidecar's status and log";
      String cause = Reply.cause(refusal) + "; " + remedy;
      throw new NotHeld("not held within " + timeoutMs + " ms: " + cause, refusal.reason);
    }
    return new Term(result.grant(), result.claim(), Term.Use.HELD);
  }

  private Term held(Term.Use use) throws InterruptedException {
    GrantRequest.Result result = acquire(TenureControl.NO_LIMIT.toMillis());
    return new Term(result.grant(), result.claim(), use);
  }

  private GrantRequest.Result acquire(long timeoutMs) throws InterruptedException {
    Sidecar sidecar = real.orFake();
    String target = GrantRequest.target("/v1/term", "lease", sidecar.lease);
    return new GrantRequest(sidecar, Subject.lease(sidecar.lease), target)
        .acquire(timeoutMs, TenureReader::mayBeGranted);
  }

  /** It throws if waiting cannot help. */
  private static boolean mayBeGranted(Claim refusal) {
    if (refusal.status == 400 || refusal.status == 404) {
      throw new SetupException(refusal.why);
    }
    return true;
  }

  /**
   * Waits for the lease, calls {@code work}, and repeats until the thread is interrupted.
   *
   * <p>An exception from {@code work} ends the loop, unless it is NotHeld or the lease is no
   * longer held.
   *
   * @throws SetupException if the sidecar does not have this lease.
   */
  public <E extends Exception> void eachTerm(Work<E> work) throws E, InterruptedException {
    Objects.requireNonNull(work, "work");
    while (true) {
      long next;
      try (Term term = held(Term.Use.LOOP)) {
        next = Sidecar.msSinceBoot() + BETWEEN_TERMS_MS;
        run(work, term);
        if (Thread.currentThread().isInterrupted()) {
          term.release();
        }
      }
      Thread.sleep(Math.max(1, next - Sidecar.msSinceBoot()));
    }
  }

  private static <E extends Exception> void run(Work<E> work, Term term)
      throws E, InterruptedException {
    try {
      work.run(term);
    } catch (NotHeld lost) {
      // The loop waits again.
    } catch (InterruptedException stopped) {
      term.release(); // the program is shutting down
      throw stopped;
    } catch (Exception error) {
      try {
        term.generation();
      } catch (NotHeld lost) {
        return; // the loss explains the error
      }
      throw error;
    }
  }

  /** The claim of this moment, within a second, or two beside other calls. */
  public Claim ask() {
    return real.orFake().ask("");
  }

  private Claim askAgain() {
    return real.orFake().ask();
  }

  /**
   * Gives a claim at once, then whenever something may have changed, until {@code give} is
   * false.
   */
  public void watch(Predicate<Claim> give) throws InterruptedException {
    try (Cues cues = new Cues(real.orFake())) {
      for (Claim claim = askAgain(); give.test(claim); claim = askAgain()) {
        cues.await(claim.generation == 0 ? UNHEARD_MS : claim.msLeft());
      }
    }
  }
}
