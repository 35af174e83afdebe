import dev.tenure.RunOptions;
import dev.tenure.RunWork;
import dev.tenure.Tenure;
import java.io.IOException;
import java.time.Duration;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Scanner;

/** Makes one call for each input line, and prints its result. It does not use JDBC. */
public class Jobs {
  private static final Scanner INPUT = new Scanner(System.in);

  /** Prints the run, and waits for a line that says how to end. */
  private static final RunWork<IOException> WORK =
      run -> {
        System.out.println("running " + run.key() + " " + run.id());
        if (INPUT.nextLine().equals("fail")) {
          throw new IOException("the job failed");
        }
      };

  public static void main(String[] arguments) {
    System.out.println("ready");
    while (INPUT.hasNextLine()) {
      try {
        System.out.println(call(INPUT.nextLine().split(" ", -1)));
      } catch (Exception error) {
        System.out.println(error.getClass().getSimpleName() + ": " + error.getMessage());
      }
    }
  }

  /** The words are a command, a period, a key and an option. */
  private static Object call(String[] words) throws Exception {
    if (words[0].equals("others")) {
      return others();
    }
    Duration period = Duration.parse(words[1]);
    String key = words[2];
    return switch (words[0]) {
      case "tick" -> Tenure.oncePer(period, key, ZoneOffset.UTC, WORK);
      case "no-zone" -> Tenure.oncePer(period, key, WORK);
      case "zone" -> Tenure.oncePer(period, key, ZoneId.of(words[3]), WORK);
      case "null-zone" -> Tenure.oncePer(period, key, null, WORK);
      case "null-work" -> Tenure.oncePer(period, key, null);
      case "try" -> oncePer(period, key, new RunOptions().timeout(Duration.ZERO));
      case "key" -> oncePer(period, key, new RunOptions().key(words[3]));
      default -> throw new AssertionError(words[0]);
    };
  }

  private static boolean oncePer(Duration period, String key, RunOptions options) throws Exception {
    return Tenure.oncePer(period, key, ZoneOffset.UTC, options, WORK);
  }

  /** Uses every other kind of handle. */
  private static String others() throws Exception {
    boolean hasSql = ModuleLayer.boot().findModule("java.sql").isPresent();
    var seen = new StringBuffer("java.sql=" + hasSql);
    try (var term = Tenure.held("job"); var lock = Tenure.lock("export")) {
      seen.append(" term=" + term.lease() + " lock=" + lock.key());
    }
    Tenure.once("day:1", run -> seen.append(" run=" + run.id() + "," + run.key()));
    Thread main = Thread.currentThread();
    try {
      Tenure.shards(1, shard -> {
        seen.append(" shard=" + shard.number());
        main.interrupt();
        shard.stopping().join();
      });
    } catch (InterruptedException drained) {
      seen.append(" drained");
    }
    return seen.toString();
  }
}
