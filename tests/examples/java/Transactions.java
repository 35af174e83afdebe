import com.zaxxer.hikari.HikariDataSource;
import dev.tenure.Handle;
import dev.tenure.RunOptions;
import dev.tenure.SqlFunction;
import dev.tenure.Tenure;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.Scanner;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Runs a command for each input line. It prints the result, or the exception's class, the first
 * SQLSTATE among its causes and its message.
 */
public class Transactions {
  private static final Scanner INPUT = new Scanner(System.in, "UTF-8");
  private static DataSource source;
  private static boolean hasOrm;
  private static Connection connection;
  private static Handle handle;
  private static int blocks;

  public static void main(String[] arguments) {
    System.out.println("ready");
    while (INPUT.hasNextLine()) {
      String[] words = (INPUT.nextLine() + " ").split(" ", 2);
      try {
        System.out.println(call(words[0], words[1].strip()));
      } catch (Exception error) {
        String message = String.valueOf(error.getMessage()).replace('\n', ' ');
        System.out.println(error.getClass().getSimpleName() + " " + state(error) + " " + message);
      }
    }
  }

  private static String state(Throwable error) {
    if (error == null) {
      return "-";
    }
    return error instanceof SQLException sql ? sql.getSQLState() : state(error.getCause());
  }

  private static Object call(String command, String text) throws Exception {
    switch (command) {
      case "connect" -> connection = DriverManager.getConnection(text);
      case "orm" -> {
        connection = DriverManager.getConnection(text);
        source = new SingleConnectionDataSource(connection, true);
        hasOrm = true;
      }
      case "pool" -> {
        var pool = new HikariDataSource();
        pool.setJdbcUrl(text);
        pool.setMaximumPoolSize(2);
        source = pool;
        connection = pool.getConnection();
      }
      case "autocommit" -> connection.setAutoCommit(Boolean.parseBoolean(text));
      case "commit" -> connection.commit();
      case "sql" -> execute(connection, text);
      case "state" -> {
        return "autocommit=" + connection.getAutoCommit() + " blocks=" + blocks;
      }
      case "value" -> {
        return fenced(connection, sql -> jdbc(sql).queryForObject(text, String.class));
      }
      case "term" -> handle = Tenure.held("job");
      case "lock" -> handle = Tenure.lock(text);
      case "run", "keyed-run", "tick", "shard" -> handle = fromCallback(command, text);
      case "in-spring" -> inSpringTransaction(text);
      case "never-commit" -> inOneTransaction(text);
      default -> fenced(connection, sql -> block(command, sql, text));
    }
    return "ok";
  }

  private static <T> T fenced(Connection given, SqlFunction<T, IOException> work) throws Exception {
    if (!hasOrm) {
      return handle.fencedResult(given, work);
    }
    var transactions = new TransactionTemplate(new DataSourceTransactionManager(source));
    return handle.fencedWith(
        inside -> transactions.executeWithoutResult(_ -> inside.run()),
        new JdbcTemplate(source)::execute,
        () -> work.apply(given));
  }

  private static Void block(String kind, Connection sql, String statement)
      throws IOException, SQLException {
    blocks++;
    execute(sql, statement);
    switch (kind) {
      case "fenced" -> {}
      case "throw" -> throw new IOException("the block failed");
      case "pause" -> {
        System.out.println("paused");
        INPUT.nextLine();
      }
      default -> throw new AssertionError(kind);
    }
    return null;
  }

  /** As an ORM whose transactions join an outer one. */
  private static void inOneTransaction(String statement) throws Exception {
    execute(connection, "BEGIN");
    try {
      handle.fencedWith(
          Runnable::run, jdbc(connection)::execute, () -> execute(connection, statement));
    } finally {
      execute(connection, "ROLLBACK");
    }
  }

  /** The transaction that @Transactional opens, with an optional first statement. */
  private static void inSpringTransaction(String statement) throws Exception {
    var manager = new DataSourceTransactionManager(source);
    var transaction = manager.getTransaction(new DefaultTransactionDefinition());
    try {
      if (!statement.isEmpty()) {
        new JdbcTemplate(source).execute(statement);
      }
      fenced(DataSourceUtils.getConnection(source), sql -> blocks++);
    } finally {
      manager.rollback(transaction);
    }
  }

  /** The handle stays held until the process ends. Of four shards, it is number 2. */
  private static Handle fromCallback(String kind, String key) throws Exception {
    var given = new CompletableFuture<Handle>();
    Callable<Boolean> call =
        () -> switch (kind) {
          case "run" -> Tenure.once("day:1", run -> keep(given, run));
          case "keyed-run" ->
              Tenure.once("day:1", new RunOptions().key(key), run -> keep(given, run));
          case "tick" ->
              Tenure.oncePer(Duration.ofDays(1), key, ZoneOffset.UTC, run -> keep(given, run));
          default -> {
            Tenure.shards(4, shard -> keep(shard.number() == 2 ? given : null, shard));
            yield false;
          }
        };
    new Thread(() -> {
      try {
        call.call();
      } catch (Exception error) {
        given.completeExceptionally(error);
      }
    }).start();
    return given.get();
  }

  private static void keep(CompletableFuture<Handle> given, Handle held)
      throws InterruptedException {
    if (given != null) {
      given.complete(held);
    }
    Thread.sleep(Long.MAX_VALUE);
  }

  private static JdbcTemplate jdbc(Connection sql) {
    return new JdbcTemplate(new SingleConnectionDataSource(sql, true));
  }

  private static void execute(Connection sql, String text) throws SQLException {
    try (var statement = sql.createStatement()) {
      statement.execute(text);
    }
  }
}
