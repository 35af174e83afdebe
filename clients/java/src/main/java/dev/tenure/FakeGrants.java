package dev.tenure;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a fake sidecar answers. It stands for the only pod of a group, which holds every lease. Not
 * thread-safe.
 */
final class FakeGrants {
  /** @param fields JSON without its braces. */
  record Answer(int status, String fields) {
    boolean isBusy() {
      return fields.startsWith("\"reason\":\"busy\"");
    }
  }

  static final Answer CLOSED = refusal(404, "lease", "the fake sidecar is closed");

  private static final long VALID_MS = 3_600_000; // so that a breakpoint costs no grant
  /** Of the group, the pod, and a lease that the program does not name. */
  private static final String NAME = "test";

  private static final List<String> NONE = List.of();
  private static final List<String> SHARDS = List.of("shards");
  private static final Answer LOST = refusal(409, "lost", "lost");

  private static final class Granted {
    final Object owner; // the connection whose end unlocks it
    final List<String> excludes; // no two grants have the same, unless it is NONE
    String claim;
    String key;
    String lease;
    List<String> run = NONE;
    boolean draining;
    boolean lost;

    Granted(Object owner, String claim, List<String> excludes) {
      this.owner = owner;
      this.claim = claim;
      this.excludes = excludes;
    }
  }

  private record Hold(String grant, long untilMs) {}

  private long count;
  private final Map<String, Granted> grants = new LinkedHashMap<>();
  private final Map<String, Long> leases = new HashMap<>(); // their generations
  private String firstLease = ""; // a call that names no lease means this one
  private final Map<String, Hold> holds = new HashMap<>(); // by key
  private final Set<List<String>> done = new HashSet<>();

  static long durationMs(String text) {
    return text.equals("forever") ? Long.MAX_VALUE / 2 : Long.parseLong(text.replace("ms", ""));
  }

  /** A request that is refused as busy changes nothing, and may be repeated. */
  Answer answer(Object owner, String path, Map<String, String> fields, long nowMs) {
    if (!fields.getOrDefault("run", "none").matches("[!-~]{1,253}")) {
      return invalid("run: expected a run id of 1 to 253 printable characters without spaces");
    }
    String id = fields.get("grant");
    long heldUntilMs = nowMs + durationMs(fields.getOrDefault("holdAtLeast", "0"));
    return switch (path) {
      case "/v1/lock", "/v1/once" -> lock(owner, fields, nowMs, heldUntilMs);
      case "/v1/hold" -> hold(id, heldUntilMs);
      case "/v1/term" -> term(owner, fields);
      case "/v1/join" -> join(owner, Integer.parseInt(fields.get("shards")));
      case "/v1/grant", "/v1/shards" -> query(id);
      case "/v1/unlock" -> unlock(id, fields.getOrDefault("code", ""));
      case "/v1/schedule" -> refusal(409, "busy", ""); // it waits for a firing that never comes
      case "/v1/locks" -> new Answer(200, "\"locks\":" + list(locks()));
      default -> new Answer(200, leaseClaim(fields.getOrDefault("lease", "")));
    };
  }

  void disconnect(Object owner) {
    grants.values().removeIf(grant -> grant.owner == owner);
  }

  /** Takes null for all. A lost grant keeps other callers out until it is unlocked. */
  void lose(String name) {
    leases.keySet().removeIf(lease -> name == null || lease.equals(leaseKey(name)));
    for (Granted grant : grants.values()) {
      grant.lost |= name == null || name.equals(grant.key) || leaseKey(name).equals(grant.lease);
    }
  }

  private static String field(String name, String value) {
    return "\"" + name + "\":\"" + value.replaceAll("[\"\\\\]", "\\\\$0") + "\"";
  }

  private static String list(Stream<String> objects) {
    return objects.map(fields -> "{" + fields + "}").collect(Collectors.joining(",", "[", "]"));
  }

  private static Answer refusal(int status, String reason, String error) {
    return new Answer(
        status,
        String.join(",", field("reason", reason), field("error", error), field("holder", NAME)));
  }

  private static Answer invalid(String error) {
    return new Answer(400, field("error", error));
  }

  private static String claim(long generation, String holder, String... more) {
    return String.join(",", field("generation", "" + generation), field("holder", holder))
        + "," + String.join(",", more) + ",\"remainingMs\":{\"toRenewBy\":" + VALID_MS + "}";
  }

  private String groupClaim() {
    long generation = ++count;
    return claim(generation, NAME + "-" + generation, field("group", NAME));
  }

  private String leaseKey(String name) {
    return name.equals(firstLease) ? "" : name;
  }

  private String leaseClaim(String name) {
    if (firstLease.isEmpty()) {
      firstLease = name;
    }
    long generation = leases.computeIfAbsent(leaseKey(name), absent -> ++count);
    String shown = !name.isEmpty() ? name : !firstLease.isEmpty() ? firstLease : NAME;
    String held = field("certainty", "held");
    return claim(generation, NAME, field("lease", shown), field("identity", NAME), held);
  }

  private Stream<String> locks() {
    return grants.values().stream()
        .filter(grant -> grant.key != null)
        .map(grant -> field("kind", "lock") + "," + field("key", grant.key) + "," + grant.claim);
  }

  private boolean isTaken(List<String> wanted) {
    return !wanted.isEmpty()
        && grants.values().stream().anyMatch(one -> one.excludes.equals(wanted));
  }

  /** Grants it, unless it is busy or done. */
  private Answer add(Granted grant) {
    if (isTaken(grant.excludes)) {
      return refusal(409, "busy", "another caller in this process has it");
    }
    if (done.contains(grant.run)) {
      return refusal(409, "done", "done");
    }
    String id = "g-" + ++count;
    grant.claim = field("grant", id) + "," + grant.claim;
    grants.put(id, grant);
    return query(id);
  }

  private Answer lock(Object owner, Map<String, String> fields, long nowMs, long heldUntilMs) {
    String key = fields.get("key");
    if (holds.containsKey(key) && nowMs < holds.get(key).untilMs) {
      return refusal(409, "busy", "the key has a hold");
    }
    Granted grant = new Granted(owner, groupClaim(), List.of("key", key));
    grant.key = key;
    grant.run = fields.containsKey("run") ? List.of("key", key, fields.get("run")) : NONE;
    Answer answer = add(grant);
    if (answer.status == 200) {
      hold(Reply.field("grant", answer.fields), heldUntilMs);
    }
    return answer;
  }

  private Answer hold(String id, long untilMs) {
    if (!grants.containsKey(id)) {
      return LOST;
    }
    holds.put(grants.get(id).key, new Hold(id, untilMs));
    return new Answer(200, "");
  }

  private Answer term(Object owner, Map<String, String> fields) {
    String name = fields.getOrDefault("lease", "");
    String claim = leaseClaim(name);
    String lease = leaseKey(name);
    var run = fields.containsKey("run") ? List.of("lease", lease, fields.get("run")) : NONE;
    Granted grant = new Granted(owner, claim, run);
    grant.lease = lease;
    grant.run = run;
    return add(grant);
  }

  private Answer join(Object owner, int shards) {
    if (shards < 1 || shards > 1024) {
      return invalid("shards: expected 1 to 1024");
    }
    for (int number = 0; number < shards && !isTaken(SHARDS); number++) {
      add(new Granted(owner, "\"shard\":" + number + "," + groupClaim(), NONE));
    }
    return add(new Granted(owner, groupClaim(), SHARDS));
  }

  private Answer query(String id) {
    Granted grant = grants.get(id);
    if (grant == null || grant.lost) {
      return LOST;
    }
    if (!grant.excludes.equals(SHARDS)) {
      return new Answer(200, grant.claim);
    }
    Stream<String> shards =
        grants.values().stream()
            .filter(each -> each.owner == grant.owner && each != grant)
            .map(shard -> "\"draining\":" + grant.draining + "," + shard.claim);
    return new Answer(200, grant.claim + ",\"shards\":" + list(shards));
  }

  private Answer unlock(String id, String code) {
    if (!code.isEmpty() && !code.equals("0")) {
      holds.values().removeIf(hold -> hold.grant.equals(id));
    }
    Granted grant = grants.get(id);
    if (grant == null) {
      return LOST;
    }
    if (grant.excludes.equals(SHARDS) && !grant.lost) { // it drains until it disconnects
      grant.draining = true;
      return new Answer(200, "");
    }
    grants.remove(id);
    boolean recorded = !grant.run.isEmpty() && code.equals("0");
    if (recorded) {
      done.add(grant.run);
    }
    return new Answer(200, "\"recorded\":" + recorded);
  }
}
