package dev.tenure;

import java.time.Instant;
import java.util.Optional;

/** One attempt at a firing of a scheduled job. {@link FakeRun} is one for unit tests. */
public interface ScheduledRunHandle extends RunHandle {
  /** When the firing was due. {@link #id()} is the same time in RFC 3339. */
  Instant scheduledTime();

  /** The scheduled time of the job's last success. */
  Optional<Instant> lastSuccess();

  /** From 1. */
  int attempt();
}
