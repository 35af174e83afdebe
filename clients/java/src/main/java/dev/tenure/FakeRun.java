package dev.tenure;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** One attempt of a scheduled job, for a unit test. It needs no sidecar. */
public final class FakeRun implements ScheduledRunHandle {
  private final Instant scheduledTime;
  private final CompletableFuture<String> ended = new CompletableFuture<>();
  private Instant lastSuccess;
  private int attempt = 1;
  private String key = "test";
  private long generation = 1;
  private volatile boolean completed;

  /** The first attempt at the firing of that time. */
  public FakeRun(Instant scheduledTime) {
    this.scheduledTime = Objects.requireNonNull(scheduledTime, "scheduledTime");
  }

  /**
   * Calls {@code work} with this run, and returns what {@link Tenure#schedule} would report. Unless
   * a {@link FakeSidecar} is installed, it installs one meanwhile.
   */
  public Outcome fire(ScheduledWork work) {
    FakeSidecar sidecar = FakeSidecar.share();
    try (sidecar) {
      return Outcome.of(this, Objects.requireNonNull(work, "work"), () -> completed);
    }
  }

  /** Loses the run, before {@link #fire} or during it. */
  public void lose() {
    ended.complete("the lock was lost");
  }

  public FakeRun withLastSuccess(Instant lastSuccess) {
    this.lastSuccess = lastSuccess;
    return this;
  }

  public FakeRun withAttempt(int attempt) {
    this.attempt = attempt;
    return this;
  }

  public FakeRun withKey(String key) {
    this.key = key;
    return this;
  }

  public FakeRun withGeneration(long generation) {
    this.generation = generation;
    return this;
  }

  @Override
  public Instant scheduledTime() {
    return scheduledTime;
  }

  @Override
  public Optional<Instant> lastSuccess() {
    return Optional.ofNullable(lastSuccess);
  }

  @Override
  public int attempt() {
    return attempt;
  }

  @Override
  public String id() {
    return scheduledTime.truncatedTo(ChronoUnit.SECONDS).toString();
  }

  @Override
  public String key() {
    return key;
  }

  @Override
  public void complete() {
    completed = true;
  }

  @Override
  public CompletableFuture<String> ended() {
    return ended.copy();
  }

  @Override
  public long generation() throws NotHeld {
    if (ended.isDone()) {
      throw new NotHeld(ended.join());
    }
    return generation;
  }

  @Override
  public String holder() {
    return "test";
  }

  /** Throws NotHeld after {@link #lose()}. It runs a transaction, as a fake lock does. */
  @Override
  public <T, E extends Exception> T fencedResult(Connection connection, SqlFunction<T, E> work)
      throws E, NotHeld, SQLException {
    return FencedTransaction.run(this, FencedResource.fake(), connection, work);
  }
}
