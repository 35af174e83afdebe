import dev.tenure.Busy;
import dev.tenure.FakeSidecar;
import dev.tenure.NotHeld;
import dev.tenure.RunOptions;
import dev.tenure.Tenure;
import dev.tenure.TenureControl;
import dev.tenure.TenureReader;
import dev.tenure.Work;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Prints what locks, runs, terms and shards do, beside a sidecar or with `fake` as an argument. */
public class Scenario {
  // Made before the fake is installed.
  static final TenureReader READER = new TenureReader("billing");
  static final TenureControl CONTROL = new TenureControl("");

  static final String KEY = "a \"\u00fc\"";
  static final Work<RuntimeException> PASS = run -> {};
  static final Work<RuntimeException> FAIL = run -> { throw new IllegalStateException(); };

  public static void main(String[] arguments) throws Exception {
    try (var fake = arguments.length > 0 ? FakeSidecar.install() : null) {
      locks();
      once("once-by-key", CONTROL, new RunOptions().key("mail"));
      once("once-by-lease", new TenureControl("billing"), new RunOptions());
      say("other-runs", Tenure.once("day:1", new RunOptions().key("other"), PASS), Tenure.once("day:1", PASS));
      say("bad-id", outcome(() -> Tenure.once("a b", new RunOptions().key("mail"), PASS)));
      try (var term = READER.held(); var other = READER.held()) {
        long generation = term.generation();
        say("terms", term.lease(), other.generation() == generation, READER.ask().generation() == generation);
      }
      shards();
    }
  }

  static void locks() throws Exception {
    var count = new AtomicInteger();
    var generations = new CopyOnWriteArrayList<Long>();
    together(8, () -> {
      try (var lock = CONTROL.lock("count")) {
        int before = count.get();
        generations.add(lock.generation());
        Thread.sleep(10);
        count.set(before + 1);
        return true;
      }
    });
    say("exclusion", count, generations.equals(new ArrayList<>(new TreeSet<>(generations))));

    var lock = Tenure.lock(KEY);
    long began = System.nanoTime();
    say("timeout", take(KEY, 300, 0), System.nanoTime() - began > 250_000_000);
    say("nested", take(KEY, 0, 0), take("b", 0, 0));
    say("run-of-locked-key", outcome(() -> Tenure.once("1", new RunOptions().key(KEY).timeout(Duration.ZERO), FAIL)));
    lock.close();
    say("left", outcome(lock::generation));
    take("hold", 0, 2000);
    say("hold", take("hold", 0, 0), take("hold", 30_000, 0));
  }

  static void once(String name, TenureControl control, RunOptions options) throws Exception {
    Object failed = outcome(() -> control.once("day:1", options, FAIL));
    say(name, failed, Collections.frequency(together(4, () -> control.once("day:1", options, PASS)), true));
  }

  static void shards() throws NotHeld {
    var seen = new ConcurrentSkipListSet<Integer>();
    Thread main = Thread.currentThread();
    var started = new AtomicInteger();
    try {
      Tenure.shards(3, shard -> {
        seen.add(shard.number());
        if (started.incrementAndGet() == 3) {
          main.interrupt();
        }
        shard.stopping().join();
      });
    } catch (InterruptedException stopped) {
      say("shards", seen.pollFirst(), seen.pollFirst(), seen.pollFirst());
    }
  }

  static Object take(String key, long timeoutMs, long holdMs) {
    return outcome(() -> {
      Tenure.lock(key, Duration.ofMillis(timeoutMs), Duration.ofMillis(holdMs)).close();
      return "taken";
    });
  }

  static Object outcome(Callable<Object> call) {
    try {
      return call.call();
    } catch (NotHeld refusal) {
      return refusal instanceof Busy ? "busy" : "not-held";
    } catch (Exception error) {
      return error instanceof IllegalArgumentException ? "invalid" : "failed";
    }
  }

  static <T> List<T> together(int count, Callable<T> call) throws Exception {
    var threads = Executors.newFixedThreadPool(count);
    var results = new ArrayList<T>();
    for (var result : threads.invokeAll(Collections.nCopies(count, call))) {
      results.add(result.get());
    }
    threads.shutdown();
    return results;
  }

  static void say(Object... facts) {
    System.out.println(Stream.of(facts).map(String::valueOf).collect(Collectors.joining(" ")));
  }
}
