import dev.tenure.Busy;
import dev.tenure.HeldLock;
import dev.tenure.NotHeld;
import dev.tenure.RunOptions;
import dev.tenure.Tenure;
import dev.tenure.Term;
import java.io.BufferedReader;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** The worker of the Java client; see programs.py. */
public final class OutcomeWorker {
  private static final int NO_SHARD = -1;
  private static volatile boolean stop;

  private interface Generation {
    long get() throws NotHeld;
  }

  private final String call;
  private final String subject;
  private final String work;
  private final String key;
  private final Duration timeout;
  private final Duration hold;
  private final int steps;
  private final String behaviour;

  private OutcomeWorker(String[] words) {
    call = words[0];
    subject = words[1];
    work = words[2];
    key = words[3];
    timeout = Duration.ofSeconds(Long.parseLong(words[4]));
    hold = Duration.ofSeconds(Long.parseLong(words[5]));
    steps = Integer.parseInt(words[6]);
    behaviour = words[7];
  }

  private void row(Instant moment, String text) throws IOException {
    String line = "%d.%09d %s %s%n".formatted(moment.getEpochSecond(), moment.getNano(), call, text);
    // A stream, because an interrupt would close a channel.
    try (var ledger = new FileOutputStream(System.getenv("LEDGER"), true)) {
      ledger.write(line.getBytes());
    }
  }

  private static boolean confirmed(Generation generation) {
    try {
      return generation.get() > 0;
    } catch (NotHeld lost) {
      return false;
    }
  }

  /** Sleeps even after an interrupt, and keeps it. */
  private static void pause() {
    boolean interrupted = Thread.interrupted();
    LockSupport.parkNanos(Duration.ofMillis(400).toNanos());
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void work(Generation generation, BooleanSupplier stopping, Runnable complete, int shard)
      throws NotHeld, IOException {
    String name = (shard == NO_SHARD ? work : "shard-" + shard) + " " + generation.get();
    boolean ordinary =
        shard != NO_SHARD && behaviour.equals("finishes")
            || shard > 0 && !behaviour.equals("broken");
    String how = ordinary ? "succeeds" : behaviour;
    row(Instant.now(), "start " + name);
    if (how.equals("fails") || how.equals("broken")) {
      row(Instant.now(), "end " + name + " failed");
      throw new IOException("the work failed");
    }
    if (how.equals("panics")) {
      row(Instant.now(), "end " + name + " failed");
      throw new AssertionError("the work panicked");
    }
    Process child = how.equals("forks") ? new ProcessBuilder("sleep", "600").start() : null;
    String result = "ok";
    for (int step = 0; ; step++) {
      boolean pinned = Files.exists(Path.of(System.getenv("PIN")));
      Instant now = Instant.now();
      if (Files.exists(Path.of(System.getenv("DOWN")))) {
        result = "failed";
        break;
      } else if (how.equals("hangs") && step > 0 && pinned) {
        row(now, "hang " + name);
      } else if (!stop && !stopping.getAsBoolean() && confirmed(generation)) {
        row(now, "write " + name);
      } else if (!how.equals("finishes")) {
        if (!stop && !stopping.getAsBoolean()) { // only this query failed
          pause();
          continue;
        }
        result = "stopped";
        break;
      }
      if (step >= steps && !pinned && shard == NO_SHARD) {
        break;
      }
      pause();
    }
    if (child != null) {
      child.destroy();
    }
    if (result.equals("failed")) {
      row(Instant.now(), "end " + name + " failed");
      throw new IOException("the dependency is down");
    }
    if (how.equals("finishes") && complete != null) {
      complete.run();
      result = "completed";
    }
    row(Instant.now(), "end " + name + " " + result);
  }

  private String make() throws Exception {
    switch (subject) {
      case "shard" ->
          Tenure.shards(4, held -> work(held::generation, held::isStopping, null, held.number()));
      case "lease" -> {
        Term term = Tenure.held("job", timeout);
        try {
          work(term::generation, term.ended()::isDone, null, NO_SHARD);
        } finally {
          term.release();
        }
      }
      case "lock" -> {
        try (HeldLock lock = Tenure.lock(key, timeout, hold)) {
          work(lock::generation, lock.ended()::isDone, null, NO_SHARD);
        }
      }
      default -> {
        RunOptions options = new RunOptions().timeout(timeout);
        boolean ran =
            Tenure.once(
                work,
                subject.equals("keyed_run") ? options.key(key) : options,
                term -> work(term::generation, term.ended()::isDone, term::complete, NO_SHARD));
        return ran ? "ok" : "done";
      }
    }
    return "ok";
  }

  private String answer() {
    try {
      return make();
    } catch (Busy busy) {
      return "busy";
    } catch (Exception | AssertionError error) {
      return "error " + error.toString().replace('\n', ' ');
    }
  }

  public static void main(String[] arguments) throws IOException {
    Thread main = Thread.currentThread();
    var finished = new CompletableFuture<Void>();
    Runnable shutDown =
        () -> {
          main.interrupt();
          stop = true;
          finished.join();
        };
    Runtime.getRuntime().addShutdownHook(new Thread(shutDown));
    try (var lines = new BufferedReader(new InputStreamReader(System.in))) {
      for (String line; !stop && (line = lines.readLine()) != null; ) {
        var worker = new OutcomeWorker(line.split(" "));
        String answer = worker.answer();
        worker.row(Instant.now(), "told " + answer);
      }
    } finally {
      finished.complete(null);
    }
  }
}
