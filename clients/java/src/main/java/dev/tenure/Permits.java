package dev.tenure;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Limits the lasting connections of this process, for each key. */
final class Permits {
  private static final Map<Object, Integer> TAKEN = new ConcurrentHashMap<>();

  private Permits() {}

  static synchronized boolean take(Object key, int most) {
    if (TAKEN.getOrDefault(key, 0) == most) {
      return false;
    }
    TAKEN.merge(key, 1, Integer::sum);
    return true;
  }

  /** It takes no lock, for which a platform thread could queue behind a starved virtual one. */
  static int taken(Object key) {
    return TAKEN.getOrDefault(key, 0);
  }

  static synchronized void giveBack(Object key) {
    TAKEN.computeIfPresent(key, (same, count) -> count == 1 ? null : count - 1);
  }
}
