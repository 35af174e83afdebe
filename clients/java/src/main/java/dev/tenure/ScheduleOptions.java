package dev.tenure;

import java.time.Duration;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The options of {@link TenureControl#schedule}. The sidecar has the defaults, and checks the
 * values. Immutable: each method returns a copy.
 */
public final class ScheduleOptions {
  private final Map<String, String> parameters;
  final boolean lapse;

  public ScheduleOptions() {
    this(Map.of(), false);
  }

  private ScheduleOptions(Map<String, String> parameters, boolean lapse) {
    this.parameters = parameters;
    this.lapse = lapse;
  }

  /** The zone in which the expression is read: a region, or UTC. */
  public ScheduleOptions timeZone(ZoneId zone) {
    boolean isUtc = Objects.requireNonNull(zone, "zone").equals(ZoneOffset.UTC);
    return with("timeZone", isUtc ? "UTC" : zone.getId());
  }

  /** Misses a firing that cannot begin within this time. May be {@link TenureControl#NO_LIMIT}. */
  public ScheduleOptions startDeadline(Duration limit) {
    return with("startDeadline", limit);
  }

  /** The number of further attempts after failures. */
  public ScheduleOptions retries(int count) {
    return with("retries", String.valueOf(count));
  }

  /** The number of further attempts after crashes, stops and losses. */
  public ScheduleOptions resumes(int count) {
    return with("resumes", String.valueOf(count));
  }

  /** The time before the first retry or resume. It doubles for each further one. */
  public ScheduleOptions retryPause(Duration pause) {
    return with("retryPause", pause);
  }

  /** Ends the run, and fails the attempt, after this time. */
  public ScheduleOptions maxRuntime(Duration limit) {
    return with("maxRuntime", limit);
  }

  /** The time from the first firing after a success until the job is overdue. */
  public ScheduleOptions overdueAfter(Duration limit) {
    return with("overdueAfter", limit);
  }

  /** As {@link RunOptions#lapse(boolean)}. */
  public ScheduleOptions lapse(boolean lapse) {
    return new ScheduleOptions(parameters, lapse);
  }

  String target(String key, String expression) {
    List<String> all = new ArrayList<>(List.of("key", key, "schedule", expression));
    parameters.forEach((name, value) -> all.addAll(List.of(name, value)));
    return GrantRequest.target("/v1/schedule", all.toArray(String[]::new));
  }

  private ScheduleOptions with(String name, Duration value) {
    boolean isNone = Objects.requireNonNull(value, name).compareTo(TenureControl.NO_LIMIT) >= 0;
    return with(name, isNone ? "none" : Grant.durationText(value.toMillis()));
  }

  private ScheduleOptions with(String name, String value) {
    Map<String, String> more = new TreeMap<>(parameters);
    more.put(name, value);
    return new ScheduleOptions(more, lapse);
  }
}
