package dev.tenure;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/**
 * Keeps one request of each kind open at a time, because a sidecar drops connections beyond 256.
 *
 * <p>A call never takes the answer to a request that was already open, which may predate a loss
 * that the caller knows of. It shares the next request with all who wait. A background thread
 * sends it, so that an interrupted caller does not fail the others.
 */
final class SharedQuery {
  private static final Executor SENDERS = Executors.newCachedThreadPool(Threads::daemon);

  /**
   * A key is present while a request is open. Its value is the request that follows, or null if
   * no call waits for one.
   */
  private static final Map<Object, CompletableFuture<Claim>> NEXT = new HashMap<>();

  private SharedQuery() {}

  /** The answer to a request that starts after this call. An interrupt gives none. */
  static Claim ask(Object key, Supplier<Claim> request) {
    try {
      return join(key, request).get();
    } catch (InterruptedException interrupt) {
      Thread.currentThread().interrupt();
      return Claim.none("the thread was interrupted");
    } catch (ExecutionException error) {
      if (error.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw new IllegalStateException(error.getCause());
    }
  }

  private static synchronized CompletableFuture<Claim> join(Object key, Supplier<Claim> request) {
    if (!NEXT.containsKey(key)) {
      SENDERS.execute(() -> send(key, request));
    }
    return NEXT.computeIfAbsent(key, absent -> new CompletableFuture<>());
  }

  private static void send(Object key, Supplier<Claim> request) {
    for (CompletableFuture<Claim> next; (next = takeNext(key)) != null; ) {
      next.completeAsync(request, Runnable::run); // passes on an exception, too
    }
  }

  private static synchronized CompletableFuture<Claim> takeNext(Object key) {
    CompletableFuture<Claim> next = NEXT.put(key, null);
    if (next == null) {
      NEXT.remove(key);
    }
    return next;
  }
}
