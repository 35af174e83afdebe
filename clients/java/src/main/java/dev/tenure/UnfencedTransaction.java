package dev.tenure;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;

/** {@link Handle#fencedResult} under a fake sidecar. It needs neither the fence nor PostgreSQL. */
final class UnfencedTransaction {
  private UnfencedTransaction() {}

  /** @param connection null gets no transaction. */
  static <T, E extends Exception> T run(Connection connection, SqlFunction<T, E> work)
      throws E, NotHeld, SQLException {
    if (connection == null) {
      return work.apply(null);
    }
    boolean autoCommit = connection.getAutoCommit();
    // Tests often run inside a transaction of their own.
    Savepoint savepoint =
        Connections.isOuterTransaction(connection) ? connection.setSavepoint() : null;
    connection.setAutoCommit(false);
    T result;
    try {
      result = work.apply(connection);
      if (savepoint == null) {
        connection.commit();
      }
    } catch (Throwable failure) {
      try {
        if (savepoint == null) {
          connection.rollback();
        } else {
          connection.rollback(savepoint);
        }
        connection.setAutoCommit(autoCommit);
      } catch (SQLException error) {
        failure.addSuppressed(error);
      }
      throw failure;
    }
    connection.setAutoCommit(autoCommit);
    return result;
  }
}
