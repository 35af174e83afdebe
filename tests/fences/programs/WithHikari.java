import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.pool.HikariPool;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Scanner;

/** Runs each line of standard input in a pool at its defaults, and prints the outcome. */
public class WithHikari {
  // The pool's own limit would make each failure take 30 s.
  private static final long WAIT_MILLISECONDS = 300;

  public static void main(String[] arguments) {
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(System.getenv("JDBC_URL"));
    try (HikariDataSource source = new HikariDataSource(config)) {
      HikariPool pool = (HikariPool) source.getHikariPoolMXBean();
      for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
        String sql = lines.nextLine();
        try (Connection connection = pool.getConnection(WAIT_MILLISECONDS);
            Statement statement = connection.createStatement()) {
          statement.execute(sql);
          System.out.println("ok");
        } catch (SQLException error) {
          System.out.println(("failed " + error + " " + error.getCause()).replace('\n', ' '));
        }
      }
    }
  }
}
