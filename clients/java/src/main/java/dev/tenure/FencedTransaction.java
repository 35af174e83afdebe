package dev.tenure;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Objects;
import java.util.Set;

/** One call of {@link Handle#fencedResult}. See docs/reference/trigger-fence.md for the SQL. */
final class FencedTransaction {
  // SQLSTATEs, as regular expressions.
  private static final String STALE = "FE001";
  private static final String NOT_BEGUN = "FE003";
  private static final String GUARD_LOST = "FE006";
  private static final String NO_FENCE = "FE005|FE006|3F000|42883"; // or no schema, or no function
  private static final String DISCONNECTED = "57P01|08...";
  private static final String ABORTED = "25P02";

  /** A setting that lasts as long as the transaction that has passed the fence. */
  private static final String MARK = "'tenure.client_transaction'";

  private final Handle handle;
  private final FencedResource resource;
  private final Connection connection;

  FencedTransaction(Handle handle, FencedResource resource, Connection connection) {
    this.handle = handle;
    this.resource = resource;
    this.connection = connection;
  }

  <T, E extends Exception> T run(SqlFunction<T, E> work) throws E, NotHeld, SQLException {
    Objects.requireNonNull(work, "work");
    if (resource.isFake) {
      handle.generation();
      return UnfencedTransaction.run(connection, work);
    }
    Objects.requireNonNull(connection, "connection");
    boolean autoCommit = open();
    boolean committing = false;
    T result;
    try {
      enter();
      result = work.apply(connection);
      checkStillOpen();
      committing = true;
      connection.commit();
    } catch (Throwable failure) {
      rollBack(autoCommit, failure);
      checkNotStale(failure);
      // A commit without a response may have succeeded.
      if (!committing && find(DISCONNECTED, failure) != null) {
        checkStillHeld(failure);
      }
      throw failure;
    }
    try {
      connection.setAutoCommit(autoCommit);
    } catch (SQLException error) {
      // An exception would make the caller repeat work that is committed.
      Log.warn("cannot restore autocommit after a fenced transaction", error);
    }
    return result;
  }

  /** Turns autocommit off, and returns whether it was on. */
  private boolean open() throws NotHeld, SQLException {
    try {
      Connections.check(connection);
      boolean autoCommit = connection.getAutoCommit();
      connection.setAutoCommit(false);
      return autoCommit;
    } catch (SQLException failure) {
      checkStillHeld(failure); // a pool reports a closed connection without an SQLSTATE
      throw failure;
    }
  }

  private void enter() throws NotHeld, SQLException {
    try {
      if (!resource.begun) {
        begin();
      }
      try {
        pass();
      } catch (SQLException refusal) {
        if (find(NOT_BEGUN, refusal) == null) {
          throw refusal;
        }
        connection.rollback(); // the term was begun in another database
        begin();
        pass();
      }
    } catch (SQLException refusal) {
      if (find(NO_FENCE, refusal) == null) {
        throw refusal;
      }
      String table = find(GUARD_LOST, refusal) == null ? "" : " --table TABLE";
      throw new SetupException(
          "the fence is missing or incomplete in this database: run the SQL of `tenure fence"
              + " postgres " + resource.flag + table + "`. " + refusal.getMessage(),
          refusal);
    }
  }

  private void begin() throws NotHeld, SQLException {
    long generation = handle.generation();
    try (Statement statement = connection.createStatement()) {
      statement.execute("SET LOCAL statement_timeout = 0"); // a takeover waits for old writers
    }
    call("SELECT tenure.begin_term(" + resource.name + ", ?, ?)", generation);
    connection.commit();
    resource.begun = true;
  }

  private void pass() throws NotHeld, SQLException {
    String mark = "set_config(" + MARK + ", 'open', true)";
    call("SELECT tenure.pass(" + resource.name + ", ?, ?), " + mark, handle.generation());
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
  private void checkStillOpen() throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet mark = statement.executeQuery("SELECT current_setting(" + MARK + ", true)")) {
      if (!mark.next() || !"open".equals(mark.getString(1))) {
        throw new IllegalStateException(
            "the block ended the fenced transaction: return to commit, or throw to roll back");
      }
    } catch (SQLException error) {
      if (find(ABORTED, error) == null) {
        throw error;
      }
      throw new SQLException(
          "nothing was committed, because the block ignored an SQL error: pass the error on,"
              + " or roll back to a savepoint",
          ABORTED,
          error);
    }
  }

  private void rollBack(boolean autoCommit, Throwable failure) {
    try {
      connection.rollback();
      connection.setAutoCommit(autoCommit); // never without the rollback: it would commit
    } catch (SQLException error) {
      if (error != failure) {
        failure.addSuppressed(error);
      }
    }
  }

  private static void checkNotStale(Throwable failure) throws NotHeld {
    SQLException stale = find(STALE, failure);
    if (stale != null) {
      String why = "the fence refused the transaction: " + stale.getMessage();
      Log.warn(why); // eachTerm ignores NotHeld, and the sidecar may see no loss
      NotHeld refusal = new NotHeld(why, failure);
      refusal.isRefusalOfFence = true;
      throw refusal;
    }
  }

  /** A successor terminates the session of a holder that keeps a transaction open. */
  private void checkStillHeld(Throwable failure) throws NotHeld {
    try {
      handle.generation();
    } catch (NotHeld lost) {
      throw new NotHeld("the database session ended after a loss: " + lost.getMessage(), failure);
    }
  }

  /** The error with such an SQLSTATE, or null. Frameworks wrap the driver's exception. */
  private static SQLException find(String states, Throwable failure) {
    Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    for (Throwable each = failure; each != null && seen.add(each); each = each.getCause()) {
      if (each instanceof NotHeld) {
        return null; // it is translated already
      }
      if (each instanceof SQLException error
          && error.getSQLState() != null
          && error.getSQLState().matches(states)) {
        return error;
      }
    }
    return null;
  }
}
