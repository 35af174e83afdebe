package dev.tenure;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** Asks the sidecar for the attempts of a scheduled job. The sidecar makes every decision. */
final class JobLoop {
  private static final long ASK_AGAIN_MS = 1000;
  private static final long NEXT_LOG_MS = 60_000;
  // The number of running loops by socket and key.
  private static final Map<List<Object>, Integer> LOOPS = new ConcurrentHashMap<>();

  final String key;
  private final ControlSocket socket;
  private final String target;
  private final GrantRequest.Lapse lapse;
  private final ScheduledWork work;
  private final boolean isDisabled = isDisabled();
  private boolean hasConnected;
  private long nextLogMs = Long.MIN_VALUE;

  JobLoop(
      ControlSocket socket,
      String key,
      String expression,
      ScheduleOptions options,
      ScheduledWork work) {
    this.socket = socket;
    this.key = Arguments.key(key);
    Objects.requireNonNull(expression, "expression");
    this.target = Objects.requireNonNull(options, "options").target(key, expression);
    this.lapse = options.lapse ? GrantRequest.Lapse.YES : GrantRequest.Lapse.UNCONFIRMED;
    this.work = Objects.requireNonNull(work, "work");
  }

  /** Accepts the same values as the sidecar. */
  private static boolean isDisabled() {
    String value = Sidecar.variable("TENURE_DISABLED", "");
    return switch (value) {
      case "true", "True", "TRUE", "1" -> true;
      case "false", "False", "FALSE", "0", "" -> false;
      default ->
          throw new SetupException("TENURE_DISABLED is '" + value + "': set it to true or false");
    };
  }

  /** It ends only with an interrupt or a SetupException. */
  void run() throws InterruptedException {
    if (isDisabled) {
      Log.warn(
          "TENURE_DISABLED is set, so the job " + key + " will never run in this process:"
              + " to run it, unset the variable and start a sidecar");
      Thread.sleep(Long.MAX_VALUE);
    }
    Sidecar sidecar = socket.sidecar();
    List<Object> entry = List.of(sidecar.address, key);
    if (LOOPS.merge(entry, 1, Integer::sum) > 1) { // the sidecar would take it for a replica
      Log.warn(
          "this process already schedules the job " + key + ", and each firing calls only one"
              + " of the functions: give each job its own key");
    }
    try {
      serve(sidecar);
    } finally {
      LOOPS.computeIfPresent(entry, (same, count) -> count == 1 ? null : count - 1);
    }
  }

  private void serve(Sidecar sidecar) throws InterruptedException {
    GrantRequest request = GrantRequest.forRun(sidecar, Subject.job(key), target, lapse);
    while (!Thread.interrupted()) {
      GrantRequest.Awaited next = request.nextFiring();
      hasConnected |= next.reached();
      if (next.grant() != null) {
        new Attempt(next.grant(), next.claim(), next.firing(), key)
            .perform(work, lapse == GrantRequest.Lapse.YES);
      } else if (!Thread.currentThread().isInterrupted()) {
        if (next.firing() == null) {
          checkSetup(next.claim());
        }
        logRefusal(next.claim());
        Thread.sleep(ASK_AGAIN_MS);
      }
    }
    throw new InterruptedException();
  }

  private void checkSetup(Claim refusal) {
    if (refusal.status == 400) {
      throw new SetupException(refusal.why);
    }
    if (refusal.status != 200) {
      SetupException.check(refusal);
    }
    if (!hasConnected) { // a sidecar that was there will be restarted
      socket.checkReachable();
    }
  }

  private void logRefusal(Claim refusal) {
    if (Sidecar.msSinceBoot() >= nextLogMs) {
      nextLogMs = Sidecar.msSinceBoot() + NEXT_LOG_MS;
      String why = Reply.cause(refusal);
      Log.warn("cannot schedule the job " + key + " now, and keeps trying: " + why);
    }
  }
}
