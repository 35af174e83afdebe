package dev.tenure;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/** Runs and reports one attempt of a scheduled job. */
final class Attempt implements ScheduledRunHandle {
  private static final int FAILED = 1;
  private static final int INTERRUPTED = 143; // as for a command that SIGTERM has ended

  private final Grant grant;
  private final Reply.Firing firing;
  private final Term term;
  private boolean hasReturned; // guarded by grant

  Attempt(Grant grant, Claim claim, Reply.Firing firing, String key) {
    this.grant = grant;
    this.firing = firing;
    this.term = new Term(grant, claim, Term.Use.RUN, firing.scheduledTime().toString(), key);
  }

  /**
   * The work gets its own thread. So an interrupt of this one can also end the run, and an
   * interrupt that the work causes cannot end the loop.
   *
   * @throws InterruptedException once the work has returned and its outcome is reported.
   */
  void perform(ScheduledWork work, boolean lapses) throws InterruptedException {
    CompletableFuture<Void> reported = new CompletableFuture<>();
    Runnable task =
        () -> {
          try {
            CompletableFuture<Future<?>> warning = ended().thenApply(why -> warnIfHung(lapses));
            Outcome outcome = Outcome.of(this, work, term::isCompleted);
            warning.thenAccept(pending -> pending.cancel(false));
            report(outcome);
          } finally {
            grant.close();
            reported.complete(null);
          }
        };
    Thread worker = new Thread(task, "tenure-job-" + key());
    try {
      worker.start();
      worker.join();
    } catch (InterruptedException stopped) {
      term.close("the job was stopped");
      synchronized (grant) {
        if (!hasReturned) {
          worker.interrupt();
        }
      }
      reported.join();
      throw stopped;
    } finally {
      grant.close(); // also if no thread could be started
    }
  }

  private String name() {
    return "attempt " + attempt() + " of the job " + key() + " for " + id();
  }

  private Future<?> warnIfHung(boolean lapses) {
    String advice =
        lapses
            ? "this process cannot run the job until it returns"
            : "it keeps the key; to free the key of a hung job, set maxRuntime and lapse(true)";
    return Log.warnLater(
        name() + " has not returned " + Log.FIRST_REMINDER_S + " s after it was told to stop: "
            + advice);
  }

  private void report(Outcome outcome) {
    synchronized (grant) {
      hasReturned = true; // an interrupt must not cut the report short
    }
    Thread.interrupted();
    term.close();
    String name = name();
    if (outcome.status() == Outcome.Status.FAILED) {
      Log.warn(name + " failed", outcome.error());
      grant.recordFailure(FAILED, outcome.error());
    } else if (outcome.status() == Outcome.Status.INTERRUPTED) {
      Log.warn(name + " did not complete: " + outcome.text());
      grant.recordFailure(INTERRUPTED, outcome.error());
    } else {
      try {
        grant.recordSuccess();
      } catch (NotHeld refusal) {
        Log.warn(name + " succeeded, but " + refusal.getMessage());
      }
    }
  }

  @Override
  public Instant scheduledTime() {
    return firing.scheduledTime();
  }

  @Override
  public Optional<Instant> lastSuccess() {
    return firing.lastSuccess();
  }

  @Override
  public int attempt() {
    return firing.attempt();
  }

  @Override
  public String id() {
    return term.id();
  }

  @Override
  public String key() {
    return term.key();
  }

  @Override
  public void complete() {
    term.complete();
  }

  @Override
  public CompletableFuture<String> ended() {
    return term.ended();
  }

  @Override
  public long generation() throws NotHeld {
    return term.generation();
  }

  @Override
  public String holder() {
    return term.holder();
  }

  @Override
  public <T, E extends Exception> T fencedResult(Connection connection, SqlFunction<T, E> work)
      throws E, NotHeld, SQLException {
    return term.fencedResult(connection, work);
  }
}
