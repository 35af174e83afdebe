package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import dev.tenure.Busy;
import dev.tenure.FakeRun;
import dev.tenure.FakeSidecar;
import dev.tenure.Handle;
import dev.tenure.NotHeld;
import dev.tenure.Outcome;
import dev.tenure.SetupException;
import dev.tenure.Tenure;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** What only a fake sidecar does. */
class FakeSidecarTest {
  static final Duration HOUR = Duration.ofHours(1);
  static final String KEPT = "INSERT INTO entry VALUES ('kept')";

  @Test
  void parallelTestsHaveTheirOwnFakesAndLeaveNone() throws Exception {
    var ran = Contract.together(4, () -> {
      try (var fake = FakeSidecar.install(); var lock = Tenure.lock("a", Duration.ZERO, HOUR)) {
        Thread.sleep(50);
        return Tenure.once("1", _ -> {});
      }
    });
    assertEquals(List.of(true, true, true, true), ran);
    assertThrows(SetupException.class, () -> Tenure.lock("a"));
  }

  @Test
  void overlappingFiresShareAFakeUntilTheLastHasEnded() throws Exception {
    var outcomes = Contract.together(4, () -> new FakeRun(Instant.now()).fire(run -> {
      try (var lock = Tenure.lock("a")) {
        Thread.sleep(20);
      }
    }));
    outcomes.forEach(outcome -> assertEquals(Outcome.Status.SUCCEEDED, outcome.status()));
  }

  @Test
  void aFireUsesTheInstalledFake() throws Exception {
    try (var fake = FakeSidecar.install(); var lock = Tenure.lock("a")) {
      var outcome = new FakeRun(Instant.now()).fire(run -> Tenure.lock("a", Duration.ZERO));
      assertInstanceOf(Busy.class, outcome.error());
    }
  }

  @Test
  void aLossEndsOnlyTheHandlesOfThatName() throws Exception {
    try (var fake = FakeSidecar.install(); var term = Tenure.held("billing")) {
      var lock = Tenure.lock("a");
      fake.lose("a");
      lock.awaitEnd();
      assertThrows(NotHeld.class, lock::close);
      long first = term.generation();
      fake.lose("billing");
      assertThrows(NotHeld.class, term::generation);
      assertTrue(Tenure.ask("billing").generation() > first);
    }
  }

  @Test
  void aScheduleCanBeClosed() throws Exception {
    try (var fake = FakeSidecar.install()) {
      var job = Tenure.startSchedule("a", "@every 1s", run -> {});
      job.close();
      assertTrue(job.ended().isDone());
    }
  }

  @Test
  void testDatabasesAndATransactionOfTheTestAreAccepted(@TempDir Path folder) throws Exception {
    String sqlite = "jdbc:sqlite:" + folder.resolve("fake");
    for (String url : List.of("jdbc:h2:mem:fake", sqlite, Contract.URL)) {
      try (var fake = FakeSidecar.install();
          var lock = Tenure.lock("a");
          var connection = DriverManager.getConnection(url)) {
        var source = new DriverManagerDataSource(url);
        var jdbc = new JdbcTemplate(source);
        var spring = new TransactionTemplate(new DataSourceTransactionManager(source));
        Consumer<Runnable> transaction = work -> spring.executeWithoutResult(_ -> work.run());
        jdbc.execute("CREATE TABLE entry (line text)");
        for (Handle handle : List.of(lock, new FakeRun(Instant.now()))) {
          jdbc.execute("DELETE FROM entry");
          assertEquals(1, writeAndFail(handle, connection));
          var test = spring.getTransactionManager().getTransaction(null);
          handle.fencedWith(transaction, jdbc::execute, () -> jdbc.execute(KEPT));
          assertEquals(3, writeAndFail(handle, DataSourceUtils.getConnection(source)));
          spring.getTransactionManager().rollback(test);
          handle.fencedWith(transaction, sql -> jdbc.execute(sql), () -> jdbc.execute(KEPT));
          assertEquals(3, writeAndFail(handle, connection));
        }
      }
    }
  }

  @Test
  void inATransactionOfTheTestABlockFailsAsItWouldOutside() throws Exception {
    var run = new FakeRun(Instant.now());
    try (var connection = DriverManager.getConnection(Contract.URL)) {
      var jdbc = FencedContractTest.jdbc(connection);
      jdbc.execute("BEGIN; UPDATE account SET settled = 7");
      FencedContractTest.fails(
          SQLException.class, run, connection, FencedContractTest::ignoreAnError);
      FencedContractTest.fails(
          IllegalArgumentException.class, run, connection, sql -> run.fenced(sql, _ -> {}));
      run.fenced(connection, _ -> jdbc.execute(FencedContractTest.SETTLE));
      assertEquals(8, jdbc.queryForObject("SELECT settled FROM account", int.class));
      assertTrue(Contract.settled() < 7);
    }
  }

  @Test
  void mocksAreAccepted() throws Exception {
    Connection named = mock(Connection.class);
    DatabaseMetaData facts = mock(DatabaseMetaData.class);
    when(facts.getDatabaseProductName()).thenReturn("PostgreSQL");
    when(named.getMetaData()).thenReturn(facts);
    var run = new FakeRun(Instant.now());
    Connection deep = mock(Connection.class, RETURNS_DEEP_STUBS);
    for (var each : List.of(mock(Connection.class), deep, named)) {
      assertEquals(1, run.<Integer, Exception>fencedResult(each, _ -> 1));
      verify(each).commit();
    }
    assertEquals(1, run.fencedWith(Runnable::run, mock(JdbcTemplate.class)::execute, () -> 1));
  }

  /** Returns the number of rows. */
  static int writeAndFail(Handle handle, Connection connection) throws Exception {
    try (var statement = connection.createStatement()) {
      handle.fenced(connection, sql -> statement.execute(KEPT));
      assertThrows(SQLException.class, () -> handle.fenced(connection, sql -> {
        statement.execute("INSERT INTO entry VALUES ('no')");
        statement.execute("SELECT * FROM missing");
      }));
      var rows = statement.executeQuery("SELECT count(*) FROM entry");
      rows.next();
      return rows.getInt(1);
    }
  }
}
