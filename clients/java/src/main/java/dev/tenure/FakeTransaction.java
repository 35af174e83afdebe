package dev.tenure;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.Set;

/**
 * The fenced transaction of a fake handle, which needs no fence. Unlike the real one, it also
 * accepts SQLite, H2, a mock, and a connection that is in the test's own transaction.
 */
final class FakeTransaction extends FencedTransaction {
  private static final Set<String> TEST_DATABASES = Set.of("SQLite", "H2");

  private boolean isPostgres;
  private boolean isInner; // to the test's transaction

  FakeTransaction(Handle handle, FencedResource resource, Connection connection) {
    super(handle, resource, connection);
  }

  @Override
  void open() throws SQLException {
    DatabaseMetaData facts = connection.getMetaData();
    String product = facts == null ? null : facts.getDatabaseProductName();
    boolean isMock = product == null || connection.unwrap(Connection.class) == null;
    isPostgres = !isMock && !TEST_DATABASES.contains(product);
    if (isPostgres) {
      Connections.checkProduct(connection);
    }
    // Outside Spring, only PostgreSQL's driver can tell.
    isInner =
        (!isMock && Connections.isInSpringTransaction(connection))
            || (isPostgres && Connections.isInTransaction(connection));
    if (!isInner) {
      turnOffAutoCommit();
    } else if (isPostgres && isMarked()) {
      throw new IllegalArgumentException(Connections.IN_TRANSACTION);
    } else {
      execute("SAVEPOINT tenure_fenced");
    }
  }

  @Override
  void enter() throws NotHeld, SQLException {
    handle.generation();
    if (isPostgres) {
      execute("SELECT " + mark("open"));
    }
  }

  @Override
  void checkStillOpen() throws SQLException {
    if (isPostgres) {
      super.checkStillOpen();
    }
  }

  @Override
  void commit() throws SQLException {
    if (!isInner) {
      super.commit();
      return;
    }
    if (isPostgres) {
      execute("SELECT " + mark(""));
    }
    execute("RELEASE SAVEPOINT tenure_fenced");
  }

  @Override
  void rollBack() throws SQLException {
    if (isInner) {
      execute("ROLLBACK TO SAVEPOINT tenure_fenced");
    } else {
      super.rollBack();
    }
  }
}
