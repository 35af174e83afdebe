package dev.tenure;

import java.sql.Connection;
import java.sql.SQLException;

/** Checks that a connection can run a fenced transaction, without sending a statement. */
final class Connections {
  static final String IN_TRANSACTION =
      "the connection is already in a transaction: commit or roll it back before fenced(),"
          + " and do not nest fenced()";

  private static final String ACTIVE_TRANSACTION = "25001";

  private Connections() {}

  static void check(Connection connection) throws SQLException {
    checkProduct(connection);
    if (isInSpringTransaction(connection)) {
      throw new IllegalArgumentException(
          "fenced() commits its own transaction, so it cannot join Spring's: call fencedWith()"
              + " outside @Transactional and TransactionTemplate, with the writes in its work");
    }
    if (isInTransaction(connection)) {
      throw new IllegalArgumentException(IN_TRANSACTION);
    }
  }

  static void checkProduct(Connection connection) throws SQLException {
    String product = connection.getMetaData().getDatabaseProductName();
    if (!"PostgreSQL".equals(product)) {
      throw new IllegalArgumentException(
          "fenced() needs a connection to PostgreSQL, not to " + product
              + ": pass generation() and holder() to that store's own fence");
    }
  }

  /** Before its first statement, Spring's transaction looks like an idle connection. */
  static boolean isInSpringTransaction(Connection connection) throws SQLException {
    return !connection.getAutoCommit() && SpringTransactions.isActive();
  }

  /** JDBC has no method for this, but it forbids setReadOnly during a transaction. */
  static boolean isInTransaction(Connection connection) throws SQLException {
    // A pool might not pass on a call that changes nothing.
    Connection physical = connection.unwrap(Connection.class);
    try {
      physical.setReadOnly(physical.isReadOnly());
      return false;
    } catch (SQLException refusal) {
      if (ACTIVE_TRANSACTION.equals(refusal.getSQLState())) {
        return true;
      }
      throw refusal;
    }
  }
}
