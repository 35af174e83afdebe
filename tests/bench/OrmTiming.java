package shop;

import dev.tenure.Handle;
import dev.tenure.NotHeld;
import dev.tenure.Tenure;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Times fencedWith beside the fence's statements written by hand, in Spring Boot with JPA. Its
 * arguments are the JDBC URL, the number of rounds, and the calls in a round.
 */
public class OrmTiming {
  private static final com.sun.management.OperatingSystemMXBean PROCESS =
      ManagementFactory.getPlatformMXBean(com.sun.management.OperatingSystemMXBean.class);

  private static TransactionTemplate transactions;
  private static JdbcTemplate jdbc;
  private static Ledger ledger;
  private static Settlement settlement;

  /** The nanoseconds of one call. The CPU time is the JVM's. */
  record Cost(double wall, double cpu) {}

  interface Call {
    void run(int account) throws Exception;
  }

  public static void main(String[] arguments) throws Exception {
    var shop = Shop.start(arguments[0], 10);
    transactions = shop.getBean(TransactionTemplate.class);
    jdbc = shop.getBean(JdbcTemplate.class);
    ledger = shop.getBean(Ledger.class);
    settlement = shop.getBean(Settlement.class);
    int rounds = Integer.parseInt(arguments[1]);
    int calls = Integer.parseInt(arguments[2]);
    IO.println("| Handle | Callers | By hand, ms | Time ratio: median (range) | CPU ratio |");
    IO.println("|---|---|---|---|---|");
    try (var shared = Tenure.lock("shared")) {
      settlement.settle(shared, 1);
      for (int callers : List.of(1, 200)) {
        compare("Begun", callers, rounds, calls,
            id -> pass(shared, "shared", id),
            id -> settlement.settle(shared, id));
        compare("A new lock for each call", callers, rounds, calls,
            OrmTiming::lockByHand,
            id -> {
              try (var lock = Tenure.lock("account:" + id)) {
                settlement.settle(lock, id);
              }
            });
      }
    }
    shop.close();
  }

  private static void lockByHand(int id) throws Exception {
    try (var lock = Tenure.lock("account:" + id)) {
      long generation = lock.generation();
      transactions.executeWithoutResult(_ -> {
        jdbc.execute("SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
        jdbc.execute("SET LOCAL statement_timeout = 0");
        send("begin_lock", lock.key(), generation, lock.holder());
      });
      pass(lock, lock.key(), id);
    }
  }

  private static void pass(Handle lock, String key, int id) throws NotHeld {
    long generation = lock.generation();
    transactions.executeWithoutResult(_ -> {
      send("pass_lock", key, generation, lock.holder());
      ledger.settle(id);
    });
  }

  private static void send(String function, Object... term) {
    jdbc.query("SELECT tenure." + function + "('shop', ?, ?, ?)", _ -> {}, term);
  }

  private static void compare(
      String name, int callers, int rounds, int calls, Call byHand, Call fenced) throws Exception {
    var raw = new ArrayList<Double>();
    var wall = new ArrayList<Double>();
    var cpu = new ArrayList<Double>();
    for (int round = -2; round < rounds; round++) { // the first ones warm up
      // In this order, drift hits both alike.
      Cost first = time(callers, calls, byHand);
      Cost second = time(callers, calls, fenced);
      Cost third = time(callers, calls, fenced);
      Cost fourth = time(callers, calls, byHand);
      if (round >= 0) {
        raw.add((first.wall + fourth.wall) / 2e6);
        wall.add((second.wall + third.wall) / (first.wall + fourth.wall));
        cpu.add((second.cpu + third.cpu) / (first.cpu + fourth.cpu));
      }
    }
    List.of(raw, wall, cpu).forEach(each -> each.sort(null));
    IO.println("| %s | %d | %.2f | %.2f (%.2f-%.2f) | %.2f |".formatted(name, callers,
        raw.get(rounds / 2), wall.get(rounds / 2), wall.getFirst(), wall.getLast(),
        cpu.get(rounds / 2)));
  }

  private static Cost time(int callers, int calls, Call call) throws Exception {
    int each = Math.ceilDiv(calls, callers);
    var tasks = new ArrayList<Callable<Void>>();
    while (tasks.size() < callers) {
      int account = tasks.size() + 1;
      tasks.add(() -> {
        for (int i = 0; i < each; i++) {
          call.run(account);
        }
        return null;
      });
    }
    long cpu = PROCESS.getProcessCpuTime();
    long began = System.nanoTime();
    try (var threads = Executors.newFixedThreadPool(callers)) {
      for (var result : threads.invokeAll(tasks)) {
        result.get();
      }
    }
    double count = each * callers;
    long wall = System.nanoTime() - began;
    return new Cost(wall / count, (PROCESS.getProcessCpuTime() - cpu) / count);
  }
}
