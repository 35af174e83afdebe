package dev.tenure;

import java.sql.SQLException;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;

/** Translates the errors of a fenced transaction. See docs/reference/trigger-fence.md. */
final class FenceErrors {
  // SQLSTATEs, as regular expressions.
  static final String NOT_BEGUN = "FE003";
  private static final String STALE = "FE001";
  private static final String GUARD_LOST = "FE006";
  private static final String NO_FENCE = "FE005|FE006|3F000|42883"; // or no schema, or no function

  private FenceErrors() {}

  /** @param refusal of the fence's own statement, not of the work. */
  static void checkInstalled(FencedResource resource, Throwable refusal) {
    SQLException missing = find(NO_FENCE, refusal);
    if (missing != null) {
      String table = find(GUARD_LOST, refusal) == null ? "" : " --table TABLE";
      throw new SetupException(
          "the fence is missing or incomplete in this database: run the SQL of `tenure fence"
              + " postgres " + resource.flag + table + "`. " + missing.getMessage(),
          refusal);
    }
  }

  static void checkNotStale(Throwable failure) throws NotHeld {
    SQLException stale = find(STALE, failure);
    if (stale != null) {
      String why = "the fence refused the transaction: " + stale.getMessage();
      Log.warn(why); // eachTerm ignores NotHeld, and the sidecar may see no loss
      NotHeld refusal = new NotHeld(why, failure);
      refusal.isRefusalOfFence = true;
      throw refusal;
    }
  }

  /** A successor terminates the session of a holder that keeps a transaction open. */
  static void checkStillHeld(Handle handle, Throwable failure) throws NotHeld {
    try {
      handle.generation();
    } catch (NotHeld lost) {
      throw new NotHeld("the transaction failed after a loss: " + lost.getMessage(), failure);
    }
  }

  /** The error with such an SQLSTATE, or null. Frameworks wrap the driver's exception. */
  static SQLException find(String states, Throwable failure) {
    Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    for (Throwable each = failure; each != null && seen.add(each); each = each.getCause()) {
      if (each instanceof NotHeld) {
        return null; // it is translated already
      }
      if (each instanceof SQLException error
          && error.getSQLState() != null
          && error.getSQLState().matches(states)) {
        return error;
      }
    }
    return null;
  }
}
