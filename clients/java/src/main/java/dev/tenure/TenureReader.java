package dev.tenure;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Asks one sidecar about one lease. May be shared by threads. */
public final class TenureReader {
  /** Between questions while not held and nothing comes. */
  private static final long UNHEARD_MS = 20_000;

  /** The least time between the starts of two terms, so that short work does not spin. */
  private static final long BETWEEN_TERMS_MS = 1000;

  private static final long NO_LIMIT_MS = TenureControl.NO_LIMIT.toMillis();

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
    return held(NO_LIMIT_MS, Term.Use.HELD, refusal -> {});
  }

  /**
   * Waits for that long at most.
   *
   * @throws NotHeld if this pod did not hold the lease in that time.
   * @throws SetupException if the sidecar does not have this lease.
   */
  public Term held(Duration timeout) throws InterruptedException, NotHeld {
    long timeoutMs = Arguments.timeoutMs(timeout);
    Claim[] last = new Claim[1];
    Term term = held(timeoutMs, Term.Use.HELD, refusal -> last[0] = refusal);
    if (term == null) {
      String remedy =
          last[0].status == 409
              ? "use a longer timeout, or move the lease with `tenure hand-over`"
              : "check the sidecar's status and log";
      String cause = Reply.cause(last[0]) + "; " + remedy;
      throw new NotHeld("not held within " + timeoutMs + " ms: " + cause, last[0].reason);
    }
    return term;
  }

  /** Null after the timeout; {@code refusals} then has got the last refusal. */
  private Term held(long timeoutMs, Term.Use use, Consumer<Claim> refusals)
      throws InterruptedException {
    long deadlineMs = Sidecar.msSinceBoot() + timeoutMs;
    Sidecar sidecar = real.orFake();
    String target = GrantRequest.target("/v1/term", "lease", sidecar.lease);
    GrantRequest request = new GrantRequest(sidecar, Subject.lease(sidecar.lease), target);
    GrantRequest.Result result = request.acquire(timeoutMs, TenureReader::mayBeGranted);
    if (result.grant() != null) {
      return new Term(result.grant(), result.claim(), use);
    }
    if (mayBeGranted(result.claim())) {
      refusals.accept(result.claim());
      return null;
    }
    // A sidecar at its limit still reports its status.
    Claim[] held = new Claim[1];
    Future<?> reminder = request.logWait();
    try {
      follow(
          deadlineMs,
          claim -> {
            if (claim.status == 400 || claim.status == 404) {
              throw new SetupException(claim.why);
            }
            refusals.accept(claim);
            held[0] = claim.msLeft() > 0 ? claim : null;
            return held[0] == null;
          });
    } finally {
      reminder.cancel(false);
    }
    return held[0] == null ? null : new Term(sidecar, held[0]);
  }

  private static boolean mayBeGranted(Claim refusal) {
    return refusal.status == 0
        || (refusal.isTemporary() && !refusal.reason.isEmpty() && !refusal.reason.equals("limit"));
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
      try (Term term = held(NO_LIMIT_MS, Term.Use.LOOP, refusal -> {})) {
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
    return real.orFake().ask(Long.MAX_VALUE, "");
  }

  private Claim askAgain() {
    return real.orFake().ask();
  }

  /**
   * Gives a claim at once, then whenever something may have changed, until {@code give} is
   * false.
   */
  public void watch(Predicate<Claim> give) throws InterruptedException {
    follow(Long.MAX_VALUE, give);
  }

  private void follow(long deadlineMs, Predicate<Claim> give) throws InterruptedException {
    try (Cues cues = new Cues(real.orFake())) {
      for (Claim claim = askAgain(); give.test(claim); claim = askAgain()) {
        long left = deadlineMs - Sidecar.msSinceBoot();
        if (left <= 0) {
          return;
        }
        cues.await(Math.min(left, claim.generation == 0 ? UNHEARD_MS : claim.msLeft()));
      }
    }
  }
}
