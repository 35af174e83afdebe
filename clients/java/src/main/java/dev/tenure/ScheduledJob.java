package dev.tenure;

import java.util.concurrent.CompletableFuture;

/** A scheduled job whose loop has its own thread, which keeps the JVM alive until it is closed. */
public final class ScheduledJob implements AutoCloseable {
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final Thread thread;

  ScheduledJob(JobLoop loop) {
    thread = new Thread(() -> serve(loop), "tenure-schedule-" + loop.key);
    thread.setDaemon(false);
    thread.start();
  }

  private void serve(JobLoop loop) {
    try {
      loop.run();
    } catch (InterruptedException closed) {
      ended.complete(null);
    } catch (RuntimeException | Error error) { // nobody may be waiting for it
      Log.error("cannot schedule the job " + loop.key, error);
      ended.completeExceptionally(error);
    }
  }

  /** Completes when the loop has ended: normally after {@link #close()}, or with its error. */
  public CompletableFuture<Void> ended() {
    return ended.copy();
  }

  /**
   * Stops the job, and waits until a running attempt has returned and is reported. So the work
   * must not call this, also not through {@code System.exit} and a shutdown hook.
   */
  @Override
  public void close() {
    thread.interrupt();
    ended.exceptionally(logged -> null).join();
  }
}
