package dev.tenure;

import java.sql.Connection;
import java.sql.SQLException;

/** Checks that a connection can run a fenced transaction, without sending a statement. */
final class Connections {
  private static final String ACTIVE_TRANSACTION = "25001";
  private static final String SPRING_TRANSACTIONS =
      "org.springframework.transaction.support.TransactionSynchronizationManager";

  private Connections() {}

  static void check(Connection connection) throws SQLException {
    String product = connection.getMetaData().getDatabaseProductName();
    if (!"PostgreSQL".equals(product)) {
      throw new IllegalArgumentException(
          "fenced() needs a connection to PostgreSQL, not to " + product
              + ": pass generation() and holder() to that store's own fence");
    }
    // Before its first statement, Spring's transaction looks like an idle connection.
    if (!connection.getAutoCommit() && isSpringTransactionActive()) {
      throw new IllegalArgumentException(
          "fenced() commits its own transaction, so it cannot join Spring's: call it outside"
              + " @Transactional and TransactionTemplate, and move the writes into its block");
    }
    if (isInTransaction(connection)) {
      throw new IllegalArgumentException(
          "the connection is already in a transaction: commit or roll it back before fenced(),"
              + " and do not nest fenced()");
    }
  }

  /** For any database, or a mock. Outside Spring, only PostgreSQL's driver can tell. */
  static boolean isOuterTransaction(Connection connection) throws SQLException {
    if (connection.getAutoCommit()) {
      return false;
    }
    var facts = connection.getMetaData();
    boolean isPostgres = facts != null && "PostgreSQL".equals(facts.getDatabaseProductName());
    return isSpringTransactionActive() || (isPostgres && isInTransaction(connection));
  }

  /** JDBC has no method for this, but it forbids setReadOnly during a transaction. */
  private static boolean isInTransaction(Connection connection) throws SQLException {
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

  private static boolean isSpringTransactionActive() {
    return isSpringTransactionActive(Thread.currentThread().getContextClassLoader())
        || isSpringTransactionActive(Connections.class.getClassLoader());
  }

  private static boolean isSpringTransactionActive(ClassLoader loader) {
    try {
      Class<?> transactions = Class.forName(SPRING_TRANSACTIONS, true, loader);
      return (Boolean) transactions.getMethod("isActualTransactionActive").invoke(null);
    } catch (ClassNotFoundException withoutSpring) {
      return false;
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException("cannot tell whether Spring has a transaction", error);
    }
  }
}
