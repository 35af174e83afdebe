import dev.tenure.NotHeld;
import dev.tenure.RunOptions;
import dev.tenure.TenureControl;
import dev.tenure.TenureReader;
import dev.tenure.Term;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;

/** Mistakes SOCKET: makes the call that each line names, and prints "ok" or its exception. */
public final class Mistakes {
  private static void call(String name, String socket) throws NotHeld, InterruptedException {
    TenureControl control = new TenureControl("", socket);
    TenureReader reader = new TenureReader("", socket);
    switch (name) {
      case "once without work" -> control.once("a", null);
      case "loop without work" -> reader.eachTerm(null);
      case "shards without work" -> control.shards(1, null);
      case "null timeout" -> control.lock("a", null);
      case "null key" -> new RunOptions().key(null);
      case "empty key" -> new RunOptions().key("");
      case "excessive hold" -> control.lock("a", Duration.ZERO, Duration.ofSeconds(Long.MAX_VALUE));
      case "once" -> control.once("a", Duration.ofMillis(Long.MAX_VALUE), term -> {});
      case "complete a term" -> {
        try (Term term = reader.held()) {
          term.complete();
        }
      }
      default -> throw new AssertionError(name);
    }
  }

  public static void main(String[] arguments) throws Exception {
    BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = lines.readLine()) != null; ) {
      try {
        call(line, arguments[0]);
        System.out.println("ok");
      } catch (NotHeld why) {
        System.out.println("NotHeld: " + why.reason());
      } catch (RuntimeException error) {
        System.out.println(error.getClass().getSimpleName() + ": " + error.getMessage());
      }
    }
  }
}
