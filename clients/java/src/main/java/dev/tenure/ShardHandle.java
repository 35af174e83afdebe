package dev.tenure;

import java.time.Duration;

/** The part of a {@link Shard} that its work needs. */
public interface ShardHandle extends Handle {
  /** From 0 to count() - 1. */
  int number();

  /** The number of shards in the group. */
  int count();

  /** Whether the work must stop, because the shard drains or is lost. */
  boolean isStopping();

  /** Waits until the work must stop, for that long at most. Returns whether it must. */
  boolean awaitStop(Duration timeout) throws InterruptedException;
}
