import dev.tenure.NotHeld;
import dev.tenure.shedlock.TenureLockProvider;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Logger;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockAssert;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockExtender;
import net.javacrumbs.shedlock.core.LockingTaskExecutor;
import net.javacrumbs.shedlock.core.SimpleLock;

/**
 * Runs tasks through ShedLock's executor: Tasks CONTROL_SOCKET [hold|fast]. Each command prints a
 * line. Times are in milliseconds.
 *
 * <pre>
 * run NAME AT_MOST AT_LEAST  "running", and the task obeys the next commands; or "skipped"
 * return, throw              end the innermost task: "ran", or "IOException: broken"
 * current                    the key and the generation of currentLock()
 * extend AT_MOST AT_LEAST    "extended"
 * twice NAME                 unlocks a SimpleLock twice
 * take NAME                  locks without the executor, which is reentrant: "taken" or "busy"
 * stalled NAME               the same, with limits that ran out before the call
 * ahead TIME                 sets ShedLock's clock ahead, so that every timer is late: "ahead"
 * warnings                   those of the provider so far, separated by "|"
 * race NAME THREADS          each thread runs five tasks; prints the most that ran at once
 * </pre>
 *
 * An exception prints "CLASS: MESSAGE".
 */
public final class Tasks {
  private static final BufferedReader LINES = new BufferedReader(new InputStreamReader(System.in));
  private static final Logger LOG = Logger.getLogger(TenureLockProvider.class.getName());
  private static final List<String> WARNINGS = new CopyOnWriteArrayList<>();
  private static TenureLockProvider provider;
  private static LockingTaskExecutor executor;

  private static Duration ms(String word) {
    return Duration.ofMillis(Long.parseLong(word));
  }

  private static LockConfiguration limits(String name, String atMost, String atLeast) {
    return new LockConfiguration(ClockProvider.now(), name, ms(atMost), ms(atLeast));
  }

  private static String run(LockConfiguration limits) throws Throwable {
    LockingTaskExecutor.TaskWithResult<String> task =
        () -> {
          LockAssert.assertLocked();
          System.out.println("running");
          obey();
          return "ran";
        };
    var result = executor.executeWithLock(task, limits);
    return result.wasExecuted() ? result.getResult() : "skipped";
  }

  private static String race(String name, int threads) throws Exception {
    AtomicInteger inside = new AtomicInteger();
    AtomicInteger most = new AtomicInteger();
    AtomicInteger total = new AtomicInteger();
    Callable<Void> contend =
        () -> {
          AtomicInteger own = new AtomicInteger();
          Runnable task =
              () -> {
                most.accumulateAndGet(inside.incrementAndGet(), Math::max);
                current(); // a round trip, in which another task could begin
                own.incrementAndGet();
                total.incrementAndGet();
                inside.decrementAndGet();
              };
          while (own.get() < 5) {
            executor.executeWithLock(task, limits(name, "3600000", "0"));
            Thread.sleep(10);
          }
          return null;
        };
    var pool = Executors.newFixedThreadPool(threads);
    List<Callable<Void>> all = Stream.generate(() -> contend).limit(threads).toList();
    for (var call : pool.invokeAll(all)) {
      call.get();
    }
    pool.shutdown();
    return total + " ran, at most " + most + " at once";
  }

  private static String current() {
    var lock = TenureLockProvider.currentLock();
    try {
      return lock.key() + " " + lock.generation();
    } catch (NotHeld why) {
      return "NotHeld: " + why.getMessage();
    }
  }

  private static String perform(String[] words) throws Throwable {
    switch (words[0]) {
      case "run":
        return run(limits(words[1], words[2], words[3]));
      case "extend":
        LockExtender.extendActiveLock(ms(words[1]), ms(words[2]));
        return "extended";
      case "twice":
        SimpleLock lock = provider.lock(limits(words[1], "3600000", "0")).orElseThrow();
        lock.unlock();
        lock.unlock();
        return "unlocked twice";
      case "take":
        return provider.lock(limits(words[1], "3600000", "0")).isPresent() ? "taken" : "busy";
      case "stalled":
        Duration hour = Duration.ofHours(1);
        var past = new LockConfiguration(ClockProvider.now().minus(hour), words[1], hour, ms("0"));
        return provider.lock(past).isPresent() ? "taken" : "busy";
      case "ahead":
        ClockProvider.setClock(Clock.offset(Clock.systemUTC(), ms(words[1])));
        return "ahead";
      case "warnings":
        return String.join("|", WARNINGS);
      case "race":
        return race(words[1], Integer.parseInt(words[2]));
      default:
        return current();
    }
  }

  private static void obey() throws IOException {
    for (String line; (line = LINES.readLine()) != null && !line.equals("return"); ) {
      if (line.equals("throw")) {
        throw new IOException("broken");
      }
      try {
        System.out.println(perform(line.split(" ")));
      } catch (Throwable error) {
        System.out.println(error.getClass().getSimpleName() + ": " + error.getMessage());
      }
    }
  }

  public static void main(String[] arguments) throws IOException {
    LOG.setFilter(line -> WARNINGS.add(line.getMessage()));
    provider = new TenureLockProvider(arguments[0]);
    if (arguments.length > 1) {
      provider =
          arguments[1].equals("hold") ? provider.holdWhileRunning() : provider.fastFailover();
    }
    executor = new DefaultLockingTaskExecutor(provider);
    obey();
  }
}
