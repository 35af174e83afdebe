package dev.tenure;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;

/** One call of {@link Handle#fencedResult}. See docs/reference/trigger-fence.md for the SQL. */
sealed class FencedTransaction permits FakeTransaction {
  /** A takeover waits for old writers. */
  static final String NO_TIMEOUT = "SET LOCAL statement_timeout = 0";

  // SQLSTATEs, as regular expressions.
  private static final String DISCONNECTED = "57P01|08...";
  private static final String ABORTED = "25P02";

  /** A setting that lasts as long as the transaction that has passed the fence. */
  private static final String MARK = "'tenure.client_transaction'";

  final Handle handle;
  final Connection connection;
  private final FencedResource resource;
  private boolean hadAutoCommit;

  FencedTransaction(Handle handle, FencedResource resource, Connection connection) {
    this.handle = handle;
    this.resource = resource;
    this.connection = connection;
  }

  static <T, E extends Exception> T run(
      Handle handle, FencedResource resource, Connection connection, SqlFunction<T, E> work)
      throws E, NotHeld, SQLException {
    Objects.requireNonNull(work, "work");
    Orm orm = Orm.behind(Objects.requireNonNull(connection, "connection"));
    if (orm != null) {
      return new OrmTransaction(handle, resource, orm).<T, E>run(Orm.bind(work, connection));
    }
    return resource.isFake
        ? new FakeTransaction(handle, resource, connection).run(work)
        : new FencedTransaction(handle, resource, connection).run(work);
  }

  final <T, E extends Exception> T run(SqlFunction<T, E> work) throws E, NotHeld, SQLException {
    try {
      open();
    } catch (SQLException failure) {
      // A pool reports a closed connection without an SQLSTATE.
      FenceErrors.checkStillHeld(handle, failure);
      throw failure;
    }
    boolean committing = false;
    T result;
    try {
      enter();
      result = work.apply(connection);
      checkStillOpen();
      committing = true;
      commit();
    } catch (Throwable failure) {
      undo(failure);
      FenceErrors.checkNotStale(failure);
      // A commit without a response may have succeeded.
      if (!committing && FenceErrors.find(DISCONNECTED, failure) != null) {
        FenceErrors.checkStillHeld(handle, failure);
      }
      throw failure;
    }
    try {
      restoreAutoCommit();
    } catch (SQLException error) {
      // An exception would make the caller repeat work that is committed.
      Log.warn("cannot restore autocommit after a fenced transaction", error);
    }
    return result;
  }

  void open() throws SQLException {
    Connections.check(connection);
    turnOffAutoCommit();
  }

  final void turnOffAutoCommit() throws SQLException {
    hadAutoCommit = connection.getAutoCommit();
    connection.setAutoCommit(false);
  }

  private void restoreAutoCommit() throws SQLException {
    if (hadAutoCommit) {
      connection.setAutoCommit(true);
    }
  }

  void enter() throws NotHeld, SQLException {
    try {
      if (!resource.begun) {
        begin();
      }
      try {
        pass();
      } catch (SQLException refusal) {
        if (FenceErrors.find(FenceErrors.NOT_BEGUN, refusal) == null) {
          throw refusal;
        }
        connection.rollback(); // the term was begun in another database
        begin();
        pass();
      }
    } catch (SQLException refusal) {
      FenceErrors.checkInstalled(resource, refusal);
      throw refusal;
    }
  }

  private void begin() throws NotHeld, SQLException {
    long generation = handle.generation();
    execute(NO_TIMEOUT);
    call("SELECT tenure.begin_term(" + resource.name + ", ?, ?)", generation);
    connection.commit();
    resource.begun = true;
  }

  private void pass() throws NotHeld, SQLException {
    call("SELECT tenure.pass(" + resource.name + ", ?, ?), " + mark("open"), handle.generation());
  }

  static String mark(String value) {
    return "set_config(" + MARK + ", '" + value + "', true)";
  }

  final boolean isMarked() throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet mark = statement.executeQuery("SELECT current_setting(" + MARK + ", true)")) {
      return mark.next() && "open".equals(mark.getString(1));
    }
  }

  final void execute(String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private void call(String sql, long generation) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      int index = 1;
      for (Object argument : resource.arguments) {
        statement.setObject(index++, argument);
      }
      statement.setLong(index, generation);
      statement.setString(index + 1, handle.holder());
      statement.execute();
    }
  }

  /** The driver's commit() reports success although PostgreSQL has rolled back. */
  void checkStillOpen() throws SQLException {
    try {
      if (!isMarked()) {
        throw new IllegalStateException(
            "the block ended the fenced transaction: return to commit, or throw to roll back");
      }
    } catch (SQLException error) {
      if (FenceErrors.find(ABORTED, error) == null) {
        throw error;
      }
      throw new SQLException(
          "nothing was committed, because the block ignored an SQL error: pass the error on,"
              + " or roll back to a savepoint",
          ABORTED,
          error);
    }
  }

  void commit() throws SQLException {
    connection.commit();
  }

  void rollBack() throws SQLException {
    connection.rollback();
  }

  private void undo(Throwable failure) {
    try {
      rollBack();
      restoreAutoCommit(); // never without the rollback: it would commit
    } catch (SQLException error) {
      if (error != failure) {
        failure.addSuppressed(error);
      }
    }
  }
}
