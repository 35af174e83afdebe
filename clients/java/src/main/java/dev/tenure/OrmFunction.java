package dev.tenure;

/**
 * The body of an ORM's transaction that has a result, for {@link Handle#fencedWith}.
 *
 * @param <T> the result.
 * @param <E> a further checked exception that the work may throw.
 */
@FunctionalInterface
public interface OrmFunction<T, E extends Exception> {
  /** Must write on this thread, in the transaction that is open. */
  T call() throws E, NotHeld;
}
