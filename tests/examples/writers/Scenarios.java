import dev.tenure.NotHeld;
import dev.tenure.RunOptions;
import dev.tenure.TenureControl;
import dev.tenure.TenureReader;
import dev.tenure.Term;
import dev.tenure.Work;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;

/** Uses the client as applications do: scenarios.py lists the commands. */
public final class Scenarios {
  private static final BufferedReader LINES = new BufferedReader(new InputStreamReader(System.in));
  private static String address;
  private static String lease = "";
  private static RunOptions options = new RunOptions();

  private static void atOnce(int count, Callable<Long> action) throws InterruptedException {
    CountDownLatch start = new CountDownLatch(1);
    List<FutureTask<Long>> calls = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      calls.add(
          new FutureTask<>(
              () -> {
                start.await();
                return action.call();
              }));
      new Thread(calls.get(i)).start();
    }
    start.countDown();
    int good = 0;
    String why = "";
    for (FutureTask<Long> call : calls) {
      try {
        call.get();
        good++;
      } catch (ExecutionException error) {
        why = ", " + error.getMessage();
      }
    }
    System.out.println(good + " ok" + why);
  }

  private static void call(Term term, String name) {
    try {
      System.out.println(name + " " + term.generation());
    } catch (NotHeld why) {
      System.out.println(name + " not held: " + why.getMessage());
    }
  }

  private static long ownTerm() throws InterruptedException, NotHeld {
    try (Term term = new TenureReader("", address).held()) {
      for (int round = 0; round < 3; round++) {
        term.generation();
        new TenureReader("", address).ask().generation();
      }
      return 0;
    }
  }

  private static void obey(Term term) throws IOException, InterruptedException {
    System.out.println("began " + term.lease());
    for (String line; (line = LINES.readLine()) != null; ) {
      String[] words = line.split(" ");
      switch (words[0]) {
        case "call" -> new Thread(() -> call(term, words[1])).start();
        case "burst" -> atOnce(Integer.parseInt(words[1]), term::generation);
        default -> atOnce(Integer.parseInt(words[1]), Scenarios::ownTerm);
      }
    }
  }

  private static void work(Term term) throws IOException, InterruptedException, NotHeld {
    System.out.println("began " + term.lease() + " " + term.generation());
    String command;
    while ((command = LINES.readLine()).equals("check")) {
      term.generation();
      System.out.println("held");
    }
    if (command.equals("fail")) {
      throw new IOException("broken");
    }
    if (command.equals("wait")) {
      term.awaitEnd();
    }
  }

  private static void loop() {
    Thread main = Thread.currentThread();
    CountDownLatch done = new CountDownLatch(1);
    Runnable stop =
        () -> {
          main.interrupt();
          try {
            done.await();
          } catch (InterruptedException error) {
            throw new IllegalStateException(error);
          }
        };
    Runtime.getRuntime().addShutdownHook(new Thread(stop));
    try {
      new TenureReader("", address).eachTerm(Scenarios::work);
    } catch (InterruptedException stopped) {
      System.out.println("stopped");
    } catch (IOException | IllegalArgumentException error) {
      System.out.println("failed: " + error.getMessage());
    } finally {
      done.countDown();
    }
  }

  private static void slowBlock(boolean release)
      throws IOException, InterruptedException, NotHeld {
    try (Term term = new TenureReader("", address).held()) {
      System.out.println("began " + term.lease() + " " + term.generation());
      var report = term.ended().thenRun(() -> System.out.println("ended"));
      for (String line; (line = LINES.readLine()) != null && !line.equals("leave"); ) {
        call(term, line.split(" ")[1]);
      }
      report.cancel(false);
      if (release) {
        term.release();
      }
    }
    System.out.println("left");
    LINES.lines().forEach(ignored -> {});
  }

  /** Waits for the end of a term for each line, and never closes one. */
  private static void abandon() throws IOException, InterruptedException {
    while (LINES.readLine() != null) {
      new TenureReader("", address).held().awaitEnd();
      System.out.println("ended in " + ProcessHandle.current().pid());
    }
  }

  private static String run(String id, RunOptions given) throws InterruptedException {
    Work<IOException> work =
        term -> {
          System.out.println("running " + id + " " + term.generation());
          String command = LINES.readLine();
          if (command.equals("fail")) {
            throw new IOException("broken");
          }
          if (command.equals("wait")) {
            term.awaitEnd();
          }
        };
    return once(id, given, work);
  }

  /** The next line interrupts the call. */
  private static String stoppable(String id, boolean completes)
      throws IOException, InterruptedException {
    Work<IOException> work =
        term -> {
          System.out.println("running " + id + " " + term.generation());
          try {
            term.awaitEnd();
          } catch (InterruptedException stop) {
            Thread.currentThread().interrupt();
          }
          if (completes) {
            term.complete();
          }
        };
    var call = new FutureTask<>(() -> once(id, options, work));
    Thread caller = new Thread(call);
    caller.start();
    LINES.readLine();
    caller.interrupt();
    try {
      return call.get();
    } catch (ExecutionException error) {
      boolean stopped = error.getCause() instanceof InterruptedException;
      return stopped ? "not held: interrupted" : error.toString();
    }
  }

  private static void set(String name, String value) {
    switch (name) {
      case "key" -> options = options.key(value);
      case "lapse" -> options = options.lapse(value.equals("yes"));
      default -> lease = value;
    }
  }

  private static String once(String id, RunOptions given, Work<IOException> work)
      throws InterruptedException {
    try {
      boolean ran = new TenureControl(lease, address).once(id, given, work);
      return (ran ? "ran " : "skipped ") + id;
    } catch (IOException error) {
      return "failed: " + error.getMessage();
    } catch (NotHeld why) {
      return "not held: " + why.getMessage();
    } catch (IllegalArgumentException error) {
      return "error: " + error.getMessage();
    }
  }

  private static String race(String id, int count) throws InterruptedException {
    AtomicInteger worked = new AtomicInteger();
    Work<RuntimeException> work =
        term -> {
          term.generation();
          worked.incrementAndGet();
          Thread.sleep(20);
        };
    List<FutureTask<Boolean>> calls = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      calls.add(new FutureTask<>(() -> new TenureControl(lease, address).once(id, options, work)));
      new Thread(calls.get(i)).start();
    }
    List<Boolean> results = new ArrayList<>();
    String why = "";
    for (FutureTask<Boolean> call : calls) {
      try {
        results.add(call.get());
      } catch (ExecutionException error) {
        why = why.isEmpty() ? ", " + error.getMessage() : why;
      }
    }
    int ran = Collections.frequency(results, true);
    return worked + " worked, " + ran + " ran, " + (results.size() - ran) + " skipped" + why;
  }

  private static void runs() throws IOException, InterruptedException {
    System.out.println("ready");
    for (String line; (line = LINES.readLine()) != null; ) {
      String[] words = line.split(" ", -1);
      String id = words.length > 1 ? words[1] : "";
      switch (words[0]) {
        case "set" -> set(words[1], words[2]);
        case "race" -> System.out.println(race(id, Integer.parseInt(words[2])));
        case "stoppable" -> System.out.println(stoppable(id, words[2].equals("complete")));
        default -> {
          long seconds = words.length > 2 ? Long.parseLong(words[2]) : Long.MAX_VALUE;
          System.out.println(run(id, options.timeout(Duration.ofSeconds(seconds))));
        }
      }
    }
  }

  public static void main(String[] arguments) throws IOException, InterruptedException, NotHeld {
    address = arguments[0];
    switch (arguments[1]) {
      case "term" -> obey(new TenureReader("", address).held());
      case "block" -> slowBlock(false);
      case "release" -> slowBlock(true);
      case "abandon" -> abandon();
      case "once" -> runs();
      case "lock" -> new GroupScenarios(address).locks();
      case "shards" -> new GroupScenarios(address).shards();
      default -> loop();
    }
  }
}
