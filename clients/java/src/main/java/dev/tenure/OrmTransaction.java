package dev.tenure;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/** One call of {@link Handle#fencedWith}. It uses one connection at a time, and reads no result. */
final class OrmTransaction {
  // SQLSTATEs, as regular expressions.
  private static final String NO_TRANSACTION = "25P01|3B001"; // or another one for each statement
  private static final String BEGIN_UNCOMMITTED = "25001|22P02";

  /** It is set in the transaction that begins the term, and is no number, so a pass there fails. */
  private static final String BEGIN_MARK = "'tenure.client_begin'";

  /** A successor waits a second before it terminates a transaction. */
  private static final long ASK_AGAIN_AFTER_MS = 500;

  /** For each class of executor, whether it is known to use the transaction. */
  private static final ClassValue<AtomicBoolean> PROBED =
      new ClassValue<>() {
        @Override
        protected AtomicBoolean computeValue(Class<?> executor) {
          return new AtomicBoolean();
        }
      };

  /** Whether this thread is in the work of a call, which is not a test's own transaction. */
  private static final ThreadLocal<Boolean> WORKING = ThreadLocal.withInitial(() -> false);

  private final Handle handle;
  private final FencedResource resource;
  private final Orm orm;
  private boolean hasWorked;

  OrmTransaction(Handle handle, FencedResource resource, Orm orm) {
    this.handle = handle;
    this.resource = resource;
    this.orm = orm;
  }

  <T, E extends Exception> T run(OrmFunction<T, E> work) throws E, NotHeld {
    if (resource.isFake ? WORKING.get() : SpringTransactions.isActive()) {
      throw outerTransaction(null);
    }
    try {
      if (!resource.isFake && !resource.begun) {
        beginOnce();
      }
      try {
        return transact(work);
      } catch (RuntimeException refusal) {
        if (hasWorked || FenceErrors.find(FenceErrors.NOT_BEGUN, refusal) == null) {
          throw refusal;
        }
        begin(); // the term was begun in another database
        return transact(work);
      }
    } catch (Exception failure) {
      FenceErrors.checkNotStale(failure);
      // An ORM reports a terminated session in many ways. A failed commit may have succeeded.
      if (!orm.isCommitting && !isExplained(failure)) {
        FenceErrors.checkStillHeld(handle, failure);
      }
      throw failure;
    }
  }

  private boolean isExplained(Exception failure) {
    return failure instanceof NotHeld
        || failure instanceof InterruptedException
        || failure instanceof SetupException
        || (failure instanceof IllegalArgumentException && !hasWorked);
  }

  /** Other callers of this handle wait without a connection. After a failure, each tries itself. */
  private void beginOnce() throws NotHeld {
    var mine = new CompletableFuture<Void>();
    CompletableFuture<Void> first = resource.beginning.compareAndExchange(null, mine);
    try {
      if (first != null) {
        first.join();
      }
      if (!resource.begun) {
        begin();
      }
    } finally {
      resource.beginning.compareAndSet(mine, null);
      mine.complete(null);
    }
  }

  private void begin() throws NotHeld {
    String mark = "set_config(" + BEGIN_MARK + ", 'outer transaction', true)";
    String term = resource.literalTerm(handle.generation(), handle.holder());
    orm.transact(
        () -> {
          probe();
          send("SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
          send(FencedTransaction.NO_TIMEOUT);
          send("SELECT " + mark + " FROM tenure.begin_term(" + term + ")");
          return null;
        });
    orm.isCommitting = false;
    resource.begun = true;
  }

  private <T, E extends Exception> T transact(OrmFunction<T, E> work) throws E, NotHeld {
    long generation = handle.generation();
    return orm.transact(
        () -> {
          long began = System.nanoTime();
          probe();
          if (!resource.isFake) {
            pass(generation);
          }
          hasWorked = true;
          Runnable allowSuspension = SpringTransactions.forbidSuspension();
          T result;
          WORKING.set(true);
          try {
            result = work.call();
          } finally {
            WORKING.remove();
            allowSuspension.run();
          }
          // It fails if the work has ignored an SQL error. The commit would roll back silently.
          orm.execute.accept("SELECT 1");
          // After a freeze, NotHeld is better than a commit whose outcome is unknown.
          if (System.nanoTime() - began > ASK_AGAIN_AFTER_MS * 1_000_000) {
            handle.generation();
          }
          return result;
        });
  }

  private void pass(long generation) {
    String mark = "CAST(nullif(current_setting(" + BEGIN_MARK + ", true), '') AS int)";
    String term = resource.literalTerm(generation, handle.holder());
    send("SELECT " + mark + " FROM tenure.pass(" + term + ")");
  }

  /** A check outside the transaction would succeed, and protect nothing. */
  private void probe() {
    AtomicBoolean probed = PROBED.get(orm.execute.getClass());
    if (!probed.get()) {
      send("SAVEPOINT tenure_probe");
      send("RELEASE SAVEPOINT tenure_probe");
      probed.set(true);
    }
  }

  private void send(String statement) {
    try {
      orm.execute.accept(statement);
    } catch (RuntimeException refusal) {
      FenceErrors.checkInstalled(resource, refusal);
      if (FenceErrors.find(NO_TRANSACTION, refusal) != null) {
        throw new IllegalArgumentException(
            "the second argument of fencedWith() must use the transaction that the first opens:"
                + " give both the same DataSource",
            refusal);
      }
      if (FenceErrors.find(BEGIN_UNCOMMITTED, refusal) != null) {
        resource.begun = false;
        throw outerTransaction(refusal);
      }
      throw refusal;
    }
  }

  private static IllegalArgumentException outerTransaction(Throwable cause) {
    return new IllegalArgumentException(
        "fencedWith() commits its own transactions: call it outside @Transactional and any other"
            + " transaction, and call the transactional method in its work",
        cause);
  }
}
