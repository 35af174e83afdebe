package dev.tenure;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;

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
}
