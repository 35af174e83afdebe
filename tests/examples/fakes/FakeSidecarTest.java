import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tenure.Busy;
import dev.tenure.FakeRun;
import dev.tenure.FakeSidecar;
import dev.tenure.NotHeld;
import dev.tenure.Outcome;
import dev.tenure.SetupException;
import dev.tenure.Tenure;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** What only a fake sidecar does. */
class FakeSidecarTest {
  static final Duration HOUR = Duration.ofHours(1);

  @Test
  void parallelTestsHaveTheirOwnFakesAndLeaveNone() throws Exception {
    var ran = Scenario.together(4, () -> {
      try (var fake = FakeSidecar.install(); var lock = Tenure.lock("a", Duration.ZERO, HOUR)) {
        Thread.sleep(50);
        return Tenure.once("1", Scenario.PASS);
      }
    });
    assertEquals(List.of(true, true, true, true), ran);
    assertThrows(SetupException.class, () -> Tenure.lock("a"));
  }

  @Test
  void overlappingFiresShareAFakeUntilTheLastHasEnded() throws Exception {
    var outcomes = Scenario.together(4, () -> new FakeRun(Instant.now()).fire(run -> {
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
      assertThrows(NotHeld.class, () -> lock.fenced(null, sql -> {}));
      assertThrows(NotHeld.class, lock::close);
      long first = term.fencedResult(null, sql -> term.generation());
      fake.lose("billing");
      assertThrows(NotHeld.class, term::generation);
      assertTrue(Tenure.ask("billing").generation() > first);
    }
  }

  @Test
  void aHoldCanChangeAndAScheduleCanBeClosed() throws Exception {
    try (var fake = FakeSidecar.install();
        var job = Tenure.startSchedule("a", "@every 1s", run -> {})) {
      try (var lock = Tenure.lock("a")) {
        lock.hold(HOUR, HOUR);
      }
      assertEquals("busy", Scenario.take("a", 0, 0));
    }
  }

  @Test
  void fencedCommitsAndRollsBackAlsoInsideATransactionOfTheTest() throws Exception {
    String url = "jdbc:h2:mem:fake";
    try (var fake = FakeSidecar.install(); var connection = DriverManager.getConnection(url)) {
      connection.createStatement().execute("CREATE TABLE entry (line text)");
      assertEquals(1, writeAndFail(connection));
      var source = new DriverManagerDataSource(url);
      var spring = new DataSourceTransactionManager(source);
      var transaction = spring.getTransaction(null);
      assertEquals(2, writeAndFail(DataSourceUtils.getConnection(source)));
      spring.rollback(transaction);
      assertEquals(2, writeAndFail(connection));
    }
  }

  /** Returns the number of rows. */
  static int writeAndFail(Connection connection) throws Exception {
    try (var lock = Tenure.lock("a"); var statement = connection.createStatement()) {
      lock.fenced(connection, sql -> statement.execute("INSERT INTO entry VALUES ('kept')"));
      assertThrows(SQLException.class, () -> lock.fenced(connection, sql -> {
        statement.execute("INSERT INTO entry VALUES ('no')");
        statement.execute("SELECT 1/0");
      }));
      var rows = statement.executeQuery("SELECT count(*) FROM entry");
      rows.next();
      return rows.getInt(1);
    }
  }
}
