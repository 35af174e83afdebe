import dev.tenure.RunOptions;
import dev.tenure.Tenure;
import java.util.List;

/** Start it in three pods: each key runs the same id once. */
public class Mail {
  public static void main(String[] arguments) throws Exception {
    for (String key : List.of("mail:anna", "mail:bert")) {
      boolean ran =
          Tenure.once(
              "welcome",
              new RunOptions().key(key),
              run -> System.out.println("sent " + key + ", generation " + run.generation()));
      System.out.println(ran ? "ran" : "skipped");
    }
  }
}
