package dev.tenure;

import java.util.concurrent.CompletableFuture;

/** The part of a {@link Term} that work under a lease needs. */
public interface TermHandle extends Handle {
  /** The name of the Lease; with slots, that of the slot. */
  String lease();

  /** Completed with the reason when the term ends. */
  CompletableFuture<String> ended();
}
