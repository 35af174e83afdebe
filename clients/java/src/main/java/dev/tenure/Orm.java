package dev.tenure;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * The ORM of one call of {@link Handle#fencedWith}.
 *
 * <p>It reaches the handle as the connection of {@link Handle#fencedResult}. So an application's
 * Handle that delegates that method is fenced, and a test double that only calls the work is not.
 */
final class Orm implements InvocationHandler {
  private final Consumer<Runnable> transaction;
  final Consumer<String> execute;

  private boolean isOpen;

  /** Whether the body of the latest transaction has returned, so that an error is the commit's. */
  boolean isCommitting;

  Orm(Consumer<Runnable> transaction, Consumer<String> execute) {
    this.transaction = Objects.requireNonNull(transaction, "transaction");
    this.execute = Objects.requireNonNull(execute, "execute");
  }

  /** Null for any other connection. */
  static Orm behind(Connection connection) {
    return connection instanceof Proxy && Proxy.getInvocationHandler(connection) instanceof Orm orm
        ? orm
        : null;
  }

  /** The work that {@link #runBehind} has given to the handle, which may have wrapped it. */
  static <T, E extends Exception> OrmFunction<T, E> bind(
      SqlFunction<T, E> work, Connection connection) {
    return () -> {
      try {
        return work.apply(connection);
      } catch (SQLException ofWork) {
        throw Orm.<E>as(ofWork);
      }
    };
  }

  <T, E extends Exception> T runBehind(Handle handle, OrmFunction<T, E> work) throws E, NotHeld {
    Objects.requireNonNull(work, "work");
    Class<?>[] types = {Connection.class};
    var connection = (Connection) Proxy.newProxyInstance(Orm.class.getClassLoader(), types, this);
    try {
      return handle.<T, E>fencedResult(connection, _ -> isOpen ? work.call() : transact(work));
    } catch (SQLException ofWork) {
      throw Orm.<E>as(ofWork);
    }
  }

  @Override
  public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    if (method.getDeclaringClass() == Object.class) {
      return method.getName().equals("equals") ? proxy == arguments[0] : method.invoke(this);
    }
    throw new UnsupportedOperationException(
        "fencedWith() has no JDBC connection: override it in this Handle");
  }

  /** Runs one transaction. The body's error is thrown, whatever the ORM makes of it. */
  <T, E extends Exception> T transact(OrmFunction<T, E> body) throws E, NotHeld {
    var latest =
        new Runnable() {
          T result;
          Throwable failure;

          @Override
          public void run() {
            failure = null; // the ORM may try again
            isCommitting = false;
            isOpen = true;
            try {
              result = body.call();
              isCommitting = true;
            } catch (RuntimeException | Error error) {
              failure = error;
              throw error;
            } catch (Exception checked) {
              failure = checked;
              throw new IllegalStateException("the fenced work failed", checked);
            } finally {
              isOpen = false;
            }
          }
        };
    isCommitting = false;
    try {
      transaction.accept(latest);
    } catch (RuntimeException error) {
      if (latest.failure == null) {
        throw error;
      }
    }
    if (latest.failure != null) {
      throw Orm.<E>as(latest.failure);
    }
    if (!isCommitting) {
      throw new IllegalArgumentException(
          "the first argument of fencedWith() must run its Runnable in a transaction, and wait");
    }
    return latest.result;
  }

  /** For what the work has thrown, which is an E, a NotHeld or unchecked. */
  @SuppressWarnings("unchecked")
  private static <E extends Throwable> E as(Throwable thrown) throws E {
    throw (E) thrown;
  }
}
