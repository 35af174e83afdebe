package dev.tenure;

import java.util.concurrent.CompletableFuture;

/** The part of a {@link HeldLock} that work under a lock needs. */
public interface LockHandle extends Handle {
  /** The key that is locked. */
  String key();

  /** Completed with the reason when the lock is lost or closed. */
  CompletableFuture<String> ended();
}
