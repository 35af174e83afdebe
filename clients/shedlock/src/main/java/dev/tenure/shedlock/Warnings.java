package dev.tenure.shedlock;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The warnings of one provider. May be shared by threads. */
final class Warnings {
  private final Set<String> logged = ConcurrentHashMap.newKeySet();

  /** For a problem that every firing would report again. */
  void once(String problem, String remedy) {
    if (logged.add(problem)) {
      log(problem + ": " + remedy);
    }
  }

  static void log(String message) {
    System.getLogger(TenureLockProvider.class.getName()).log(System.Logger.Level.WARNING, message);
  }
}
