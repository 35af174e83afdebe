package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.zaxxer.hikari.HikariDataSource;
import dev.tenure.Handle;
import dev.tenure.NotHeld;
import dev.tenure.SqlWork;
import dev.tenure.Tenure;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** Handle.fenced on PostgreSQL. */
class FencedContractTest extends Contract {
  static final String SETTLE = "UPDATE account SET settled = settled + 1 WHERE id = 1";

  @ParameterizedTest
  @EnumSource
  void onlyABlockThatSucceedsIsCommitted(Kind kind) throws Exception {
    try (var pool = new HikariDataSource(); var plain = DriverManager.getConnection(URL)) {
      pool.setJdbcUrl(URL);
      pool.setMaximumPoolSize(1);
      with(kind, (handle, _) -> {
        for (Connection connection : List.of(plain, pool.getConnection())) {
          jdbc(connection).execute("SET statement_timeout = '5min'");
          for (boolean autoCommit : List.of(true, false)) {
            connection.setAutoCommit(autoCommit);
            int before = settled();
            failInEveryWay(handle, connection);
            handle.fenced(connection, sql -> {
              jdbc(sql).execute(SETTLE);
              var savepoint = sql.setSavepoint();
              ignoreAnError(sql);
              sql.rollback(savepoint);
            });
            assertEquals(before + 1, settled());
            assertEquals(autoCommit, connection.getAutoCommit());
            assertEquals("5min", handle.fencedResult(connection,
                sql -> jdbc(sql).queryForObject("SHOW statement_timeout", String.class)));
          }
        }
      });
    }
  }

  static void failInEveryWay(Handle handle, Connection connection) {
    fails(IOException.class, handle, connection, _ -> { throw new IOException(); });
    fails(AssertionError.class, handle, connection, _ -> fail());
    fails(IllegalStateException.class, handle, connection, Connection::rollback);
    fails(IllegalArgumentException.class, handle, connection, sql -> handle.fenced(sql, _ -> {}));
    var ignored = fails(SQLException.class, handle, connection, FencedContractTest::ignoreAnError);
    assertTrue(ignored.getMessage().startsWith("nothing was committed"));
    for (String state : List.of("40001", "42883", "FE003")) {
      SqlWork<Exception> raise = sql -> sql.createStatement().execute(raise(state));
      assertEquals(state, fails(SQLException.class, handle, connection, raise).getSQLState());
    }
    fails(NotHeld.class, handle, connection, sql -> sql.createStatement().execute(raise("FE001")));
    fails(NotHeld.class, handle, connection, sql -> jdbc(sql).execute(raise("FE001")));
  }

  /** The block writes before its last step, and runs once. */
  static <T extends Throwable> T fails(
      Class<T> expected, Handle handle, Connection connection, SqlWork<Exception> last) {
    int[] blocks = {0};
    T failure = assertThrows(expected, () -> handle.fenced(connection, sql -> {
      blocks[0]++;
      jdbc(sql).execute(SETTLE);
      last.run(sql);
    }));
    assertEquals(1, blocks[0]);
    return failure;
  }

  @ParameterizedTest
  @EnumSource
  void aWrongConnectionACommitInTheBlockAndALostHandleAreRefused(Kind kind) throws Exception {
    try (var connection = DriverManager.getConnection(URL)) {
      with(kind, (handle, stop) -> {
        assertThrows(NullPointerException.class, () -> handle.fenced(null, _ -> fail()));
        var wrong = assertThrows(
            IllegalArgumentException.class, () -> handle.fenced(asMySql(connection), _ -> fail()));
        assertTrue(wrong.getMessage().contains("PostgreSQL, not to MySQL"));
        fails(IllegalStateException.class, handle, connection, Connection::commit);
        lose();
        stop.get();
        assertThrows(NotHeld.class, () -> handle.fenced(connection, _ -> fail()));
        assertTrue(connection.getAutoCommit());
      });
    }
  }

  @Test
  void aClosedHandleOrConnectionIsRefused() throws Exception {
    var connection = DriverManager.getConnection(URL);
    try (connection; var term = Tenure.held("job"); var lock = Tenure.lock("a")) {
      term.close();
      assertThrows(NotHeld.class, () -> term.fenced(connection, _ -> fail()));
      connection.close();
      assertThrows(SQLException.class, () -> lock.fenced(connection, _ -> fail()));
    }
  }

  static Connection asMySql(Connection connection) {
    ClassLoader loader = Contract.class.getClassLoader();
    Class<?>[] types = {DatabaseMetaData.class};
    Object facts = Proxy.newProxyInstance(loader, types, (_, _, _) -> "MySQL");
    return (Connection) Proxy.newProxyInstance(loader, new Class<?>[] {Connection.class},
        (_, method, arguments) ->
            method.getName().equals("getMetaData") ? facts : method.invoke(connection, arguments));
  }

  static String raise(String state) {
    return "DO $$ BEGIN RAISE SQLSTATE '" + state + "'; END $$";
  }

  static void ignoreAnError(Connection sql) {
    assertThrows(SQLException.class, () -> sql.createStatement().execute("SELECT 1 / 0"));
  }

  static JdbcTemplate jdbc(Connection sql) {
    return new JdbcTemplate(new SingleConnectionDataSource(sql, true));
  }
}
