package dev.tenure;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * The body of a transaction that has a result, for {@link Handle#fencedResult}.
 *
 * @param <T> the result.
 * @param <E> a further checked exception that the work may throw.
 */
@FunctionalInterface
public interface SqlFunction<T, E extends Exception> {
  /** Must not commit, roll back or close the connection. Savepoints are allowed. */
  T apply(Connection connection) throws E, NotHeld, SQLException;
}
