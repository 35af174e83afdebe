package dev.tenure;

/**
 * The work of one tick, for {@link Tenure#oncePer}.
 *
 * @param <E> the checked exception that the work may throw, such as SQLException.
 */
@FunctionalInterface
public interface RunWork<E extends Exception> {
  /** Works until it is done or the run ends. */
  void run(RunHandle run) throws E, NotHeld, InterruptedException;
}
