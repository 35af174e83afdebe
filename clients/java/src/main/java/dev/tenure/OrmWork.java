package dev.tenure;

/**
 * The body of an ORM's transaction, for {@link Handle#fencedWith}.
 *
 * @param <E> a further checked exception that the work may throw.
 */
@FunctionalInterface
public interface OrmWork<E extends Exception> {
  /** Must write on this thread, in the transaction that is open. */
  void run() throws E, NotHeld;
}
