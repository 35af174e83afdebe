package dev.tenure;

import java.util.concurrent.CompletableFuture;

/** The part of a {@link Term} that the work of {@code once} or {@code oncePer} needs. */
public interface RunHandle extends Handle {
  /** The run id. For {@code oncePer} it names the tick, such as "2026-12-27". */
  String id();

  /** The key; "" for a run under a lease. */
  String key();

  /** Declares that the work is finished, so that it is recorded even if it was told to stop. */
  void complete();

  /** Completed with the reason when the work must stop. */
  CompletableFuture<String> ended();
}
