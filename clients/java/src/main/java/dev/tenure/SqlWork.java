package dev.tenure;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * The body of a transaction, for {@link Handle#fenced}.
 *
 * @param <E> a further checked exception that the work may throw.
 */
@FunctionalInterface
public interface SqlWork<E extends Exception> {
  /** Must not commit, roll back or close the connection. Savepoints are allowed. */
  void run(Connection connection) throws E, NotHeld, SQLException;
}
