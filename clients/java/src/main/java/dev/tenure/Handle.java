package dev.tenure;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.function.Consumer;

/** What terms, runs, locks and shards share. A unit test can implement it without a sidecar. */
public interface Handle {
  /** The fencing token for a write that begins now. */
  long generation() throws NotHeld;

  /** The identity that a fence compares when generations are equal. */
  String holder();

  /**
   * Runs {@code work} in one transaction behind the PostgreSQL trigger fence. It commits if the
   * work returns, and rolls back if it throws. The connection keeps its autocommit mode.
   *
   * @throws NotHeld if this handle is no longer held, or the fence refused it. Nothing was
   *     committed.
   * @throws SQLException for other database errors. If the commit failed, its outcome may be
   *     unknown.
   * @throws SetupException if the database has no fence for this lease or group.
   * @throws IllegalArgumentException if the connection is not to PostgreSQL, or is already in a
   *     transaction, including one that Spring manages. That transaction is left as it is.
   * @throws IllegalStateException if the work itself committed or rolled back.
   */
  default <E extends Exception> void fenced(Connection connection, SqlWork<E> work)
      throws E, NotHeld, SQLException {
    Objects.requireNonNull(work, "work");
    this.<Void, E>fencedResult(
        connection,
        inside -> {
          work.run(inside);
          return null;
        });
  }

  /** As {@link #fenced}, and returns the result of {@code work} after the commit. */
  <T, E extends Exception> T fencedResult(Connection connection, SqlFunction<T, E> work)
      throws E, NotHeld, SQLException;

  /**
   * As {@link #fenced}, in a transaction of an ORM. With Spring's TransactionTemplate and
   * JdbcTemplate, a transactional method joins it:
   *
   * <pre>
   * lock.fencedWith(work -&gt; transactions.executeWithoutResult(_ -&gt; work.run()),
   *     jdbc::execute, () -&gt; billing.settle(id));
   * </pre>
   *
   * A handle's first call commits another transaction before, which locks out earlier holders. In
   * your own Handle, this method is fenced if {@link #fencedResult} delegates to a real one.
   *
   * @param transaction runs its argument in a new transaction, and rolls back if that throws.
   * @param execute sends one SQL statement in that transaction. It may be a SELECT.
   * @throws NotHeld if this handle is no longer held, or the fence refused it. Nothing was
   *     committed.
   * @throws SetupException if the database has no fence for this lease or group.
   * @throws IllegalArgumentException inside another transaction, or if {@code execute} does not use
   *     the new one.
   * @throws IllegalStateException if the work makes Spring suspend the transaction.
   */
  default <E extends Exception> void fencedWith(
      Consumer<Runnable> transaction, Consumer<String> execute, OrmWork<E> work) throws E, NotHeld {
    Objects.requireNonNull(work, "work");
    this.<Void, E>fencedWith(
        transaction,
        execute,
        () -> {
          work.run();
          return null;
        });
  }

  /** As {@link #fencedWith(Consumer, Consumer, OrmWork)}, and returns the result of the work. */
  default <T, E extends Exception> T fencedWith(
      Consumer<Runnable> transaction, Consumer<String> execute, OrmFunction<T, E> work)
      throws E, NotHeld {
    return new Orm(transaction, execute).runBehind(this, work);
  }
}
