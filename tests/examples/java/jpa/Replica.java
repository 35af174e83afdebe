package shop;

import dev.tenure.HeldLock;
import dev.tenure.NotHeld;
import dev.tenure.Tenure;
import java.util.Scanner;

/** One replica of the shop. It runs a command for each input line, and prints the result. */
public class Replica {
  public static void main(String[] arguments) throws Exception {
    var shop = Shop.start(arguments[0], 1);
    var input = new Scanner(System.in);
    HeldLock lock = null;
    IO.println("ready");
    while (input.hasNextLine()) {
      String command = input.nextLine();
      Ledger.afterChange =
          () -> {
            if (command.endsWith("flushed")) {
              shop.getBean(AccountRepository.class).flush();
            }
            if (command.contains("pause")) {
              IO.println("paused");
              input.nextLine();
            }
          };
      try {
        switch (command.split(" ")[0]) {
          case "lock" -> lock = Tenure.lock("account:1");
          case "unlock" -> lock.close();
          case "unfenced" -> shop.getBean(Ledger.class).settle(1);
          default -> shop.getBean(Settlement.class).settle(lock, 1);
        }
        IO.println("ok");
      } catch (NotHeld | RuntimeException error) {
        IO.println(error.toString().replace('\n', ' '));
      }
    }
  }
}
