package dev.tenure;

/** The work of one attempt, for {@link Tenure#schedule}. */
@FunctionalInterface
public interface ScheduledWork {
  /** Works until it is done or the run ends. Its last step is {@code run.complete()}. */
  void run(ScheduledRunHandle run) throws Exception;
}
