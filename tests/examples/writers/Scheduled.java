import dev.tenure.NotHeld;
import dev.tenure.ScheduleOptions;
import dev.tenure.ScheduledJob;
import dev.tenure.ScheduledRunHandle;
import dev.tenure.SetupException;
import dev.tenure.Tenure;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** scheduled.py for Java. */
public class Scheduled {
  public static void main(String[] arguments) {
    var options = new ScheduleOptions();
    for (String each : List.of(arguments).subList(3, arguments.length)) {
      options = with(options, each.split("=")[0], each.split("=")[1]);
    }
    Deque<String> acts = new ArrayDeque<>(List.of(arguments[2].split(",")));
    if (System.getenv("SECOND_KEY") != null) {
      Tenure.startSchedule(System.getenv("SECOND_KEY"), arguments[1], options, run -> {});
    }
    try {
      var job = Tenure.startSchedule(arguments[0], arguments[1], options, run -> work(run, acts));
      Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(job)));
      job.ended().join();
    } catch (SetupException error) {
      System.out.println("setup: " + error.getMessage());
    } catch (CompletionException error) {
      System.out.println("setup: " + ((SetupException) error.getCause()).getMessage());
    }
  }

  static void stop(ScheduledJob job) {
    job.close();
    System.out.println("stopped");
  }

  static ScheduleOptions with(ScheduleOptions options, String name, String value) {
    int number = name.equals("timeZone") ? 0 : Integer.parseInt(value);
    Duration duration = Duration.ofMillis(number);
    return switch (name) {
      case "timeZone" -> options.timeZone(ZoneId.of(value));
      case "startDeadline" -> options.startDeadline(duration);
      case "retries" -> options.retries(number);
      case "resumes" -> options.resumes(number);
      case "retryPause" -> options.retryPause(duration);
      case "maxRuntime" -> options.maxRuntime(duration);
      case "overdueAfter" -> options.overdueAfter(duration);
      default -> options.lapse(true);
    };
  }

  static void work(ScheduledRunHandle run, Deque<String> acts) throws Exception {
    long last = run.lastSuccess().orElse(Instant.EPOCH).getEpochSecond();
    System.out.println(
        "began " + run.id() + " " + run.scheduledTime().getEpochSecond() + " " + run.attempt()
            + " " + last + " " + run.generation());
    String act = acts.size() > 1 ? acts.pop() : acts.peek();
    switch (act) {
      case "fail" -> throw new Exception(System.getenv().getOrDefault("ERROR", "broken"));
      case "crash" -> {
        Thread.currentThread().interrupt(); // it must not end the loop
        throw new AssertionError("crashed");
      }
      case "ok" -> {}
      case "lock" -> {
        try {
          Tenure.lock("inner", Duration.ZERO).close();
        } catch (NotHeld error) {
          throw new IllegalStateException("cannot bill", error);
        }
      }
      default -> {
        run.ended().join();
        System.out.println("told");
        if (act.equals("complete")) {
          run.complete();
        }
        if (act.equals("hang")) {
          new CompletableFuture<Void>().join();
        }
        if (act.equals("write")) {
          run.generation();
        }
      }
    }
  }
}
