package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.tenure.Handle;
import dev.tenure.NotHeld;
import dev.tenure.SqlFunction;
import dev.tenure.Tenure;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.context.ApplicationContext;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Handle.fencedWith around a @Transactional method. The pool has a single connection. */
class JpaContractTest extends Contract {
  static final ApplicationContext SHOP = Shop.start(URL, 1);
  static final Ledger LEDGER = SHOP.getBean(Ledger.class);
  static final Settlement SETTLEMENT = SHOP.getBean(Settlement.class);
  static final JdbcTemplate JDBC = SHOP.getBean(JdbcTemplate.class);
  static final Consumer<Runnable> TRANSACTION =
      work -> SHOP.getBean(TransactionTemplate.class).executeWithoutResult(_ -> work.run());

  interface Step {
    void run() throws Exception;
  }

  /** Writes the changed entity before the last step. */
  static void settleAnd(Handle handle, Step last) throws Exception {
    handle.fencedWith(TRANSACTION, JDBC::execute, () -> {
      LEDGER.settle(1);
      SHOP.getBean(AccountRepository.class).flush();
      last.run();
    });
  }

  @Test
  void workThatIgnoresAnSqlErrorOrNestsDoesNotSucceed() throws Exception {
    try (var lock = Tenure.lock("outer")) {
      assertThrows(DataAccessException.class, () -> settleAnd(lock, () ->
          assertThrows(DataAccessException.class, () -> JDBC.execute("SELECT 1 / 0"))));
      assertThrows(IllegalArgumentException.class, () ->
          settleAnd(lock, () -> SETTLEMENT.settle(lock, 1)));
    }
    assertEquals(0, settled());
  }

  @ParameterizedTest
  @EnumSource
  void onlyWorkThatSucceedsWhileItIsHeldIsCommitted(Kind kind) throws Exception {
    with(kind, (handle, stop) -> {
      for (var error : List.of(new IOException(), new SQLException(), new RuntimeException())) {
        Step last = () -> { throw error; };
        assertSame(error, assertThrows(Exception.class, () -> settleAnd(handle, last)));
      }
      assertThrows(AssertionError.class, () -> settleAnd(handle, () -> fail()));
      String stale = FencedContractTest.raise("FE001");
      assertThrows(NotHeld.class, () -> settleAnd(handle, () -> JDBC.execute(stale)));
      assertEquals(0, settled());
      SETTLEMENT.settle(handle, 1);
      assertEquals(2, handle.fencedWith(TRANSACTION, JDBC::execute, () -> LEDGER.settle(1)));
      assertThrows(NotHeld.class, () -> settleAnd(handle, () -> {
        lose();
        stop.get();
        Thread.sleep(600);
      }));
      assertThrows(NotHeld.class, () -> SETTLEMENT.settle(handle, 1));
      assertEquals(2, settled());
    });
  }

  @Test
  void aFailureAfterALossIsNotHeldButAnInterruptStays() throws Exception {
    var error = new IOException();
    try (var first = Tenure.held("job"); var second = Tenure.held("job")) {
      assertThrows(InterruptedException.class, () -> settleAnd(first, () -> {
        first.close();
        throw new InterruptedException();
      }));
      var lost = assertThrows(NotHeld.class, () -> settleAnd(second, () -> {
        lose();
        throw error;
      }));
      assertSame(error, lost.getCause());
    }
  }

  @Test
  void aSwallowedFailureOfATransactionalMethodCommitsNothing() throws Exception {
    try (var lock = Tenure.lock("a")) {
      assertThrows(UnexpectedRollbackException.class, () -> settleAnd(
          lock, () -> assertThrows(RuntimeException.class, () -> LEDGER.settle(404))));
    }
    assertEquals(0, settled());
  }

  @Test
  void theWorkCannotLeaveItsTransactionButAListenerCanAfterTheCommit() throws Exception {
    var listened = new AtomicInteger();
    var outside = new TransactionTemplate(SHOP.getBean(PlatformTransactionManager.class));
    outside.setPropagationBehavior(TransactionTemplate.PROPAGATION_NOT_SUPPORTED);
    try (var lock = Tenure.lock("a")) {
      Step alone = () -> LEDGER.settleAlone(1);
      for (Step step : List.of(alone, () -> outside.execute(_ -> fail()))) {
        var refusal = assertThrows(IllegalStateException.class, () -> settleAnd(lock, step));
        assertTrue(refusal.getMessage().contains("REQUIRES_NEW"));
      }
      settleAnd(lock, () -> TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void afterCommit() {
              outside.execute(_ -> listened.incrementAndGet());
            }
          }));
    }
    assertEquals(List.of(1, 1), List.of(settled(), listened.get()));
  }

  @Test
  void aCheckOutsideTheTransactionIsRefusedBeforeTheWork() throws Exception {
    var other = new JdbcTemplate(new DriverManagerDataSource(URL));
    try (var lock = Tenure.lock("a")) {
      for (int round = 0; round < 2; round++) { // before and after the term has begun
        assertThrows(IllegalArgumentException.class,
            () -> lock.fencedWith(TRANSACTION, other::execute, () -> LEDGER.settle(1)));
        assertThrows(IllegalArgumentException.class,
            () -> lock.fencedWith(Runnable::run, JDBC::execute, () -> LEDGER.settle(1)));
        assertThrows(IllegalArgumentException.class,
            () -> lock.fencedWith(_ -> {}, JDBC::execute, () -> LEDGER.settle(1)));
        SETTLEMENT.settle(lock, 1);
      }
    }
    assertEquals(2, settled());
  }

  @Test
  void manyFirstCallsShareOneConnection() throws Exception {
    try (var lock = Tenure.lock("a")) {
      together(50, () -> lock.fencedWith(TRANSACTION, JDBC::execute, () -> LEDGER.settle(1)));
    }
    assertEquals(50, settled());
  }

  /** It has only the methods that a Handle had before fencedWith. */
  record OwnHandle(Handle inner) implements Handle {
    @Override
    public long generation() {
      return 1;
    }

    @Override
    public String holder() {
      return "own";
    }

    @Override
    public <T, E extends Exception> T fencedResult(Connection connection, SqlFunction<T, E> work)
        throws E, NotHeld, SQLException {
      return inner == null ? work.apply(connection) : inner.fencedResult(connection, work);
    }
  }

  @Test
  void aTestDoubleGetsTheTransactionAndAWrapperAlsoTheFence() throws Exception {
    var lock = Tenure.lock("a");
    for (var handle : List.of(new OwnHandle(null), new OwnHandle(lock))) {
      assertThrows(IOException.class, () -> settleAnd(handle, () -> { throw new IOException(); }));
      SETTLEMENT.settle(handle, 1);
    }
    lock.close();
    assertThrows(NotHeld.class, () -> SETTLEMENT.settle(new OwnHandle(lock), 1));
    assertEquals(2, settled());
  }
}
