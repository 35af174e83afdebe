package dev.tenure;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * What a caller waits for.
 *
 * @param description for messages, such as "the lock export".
 * @param name the key of a lock, or the lease of a term; else "".
 */
record Subject(Grant.Kind kind, String description, String name) {
  static Subject lease(String lease) {
    return new Subject(Grant.Kind.TERM, ("the lease " + lease).strip(), lease);
  }

  static Subject lock(String key) {
    return new Subject(Grant.Kind.LOCK, "the lock " + key, key);
  }

  static Subject job(String key) {
    return new Subject(Grant.Kind.LOCK, "the run of the job " + key, key);
  }

  static Subject worker(int count) {
    return new Subject(Grant.Kind.WORKER, "this pod's share of " + count + " shards", "");
  }

  Subject ofRun(String runId) {
    return new Subject(kind, description + " for run " + runId, name);
  }

  /**
   * Asks the sidecar what is in the way; "" if it does not say. The waiting request cannot tell,
   * and repeating it would cost the caller its place in the queue.
   */
  String obstacle(Sidecar sidecar) {
    if (kind == Grant.Kind.WORKER) {
      return "";
    }
    String query =
        name.isEmpty() ? "" : "?lease=" + URLEncoder.encode(name, StandardCharsets.UTF_8);
    String request = kind == Grant.Kind.LOCK ? "GET /v1/locks" : "GET /v1/status" + query;
    try (Reply reply = Reply.to(sidecar, request, Sidecar.ANSWER_WITHIN_MS, true, "")) {
      if (reply.claim.document.isEmpty()) {
        return reply.claim.why;
      }
      return kind == Grant.Kind.LOCK ? ofLock(reply.claim.document) : ofLease(reply.claim.document);
    }
  }

  private String ofLock(String listing) {
    if (listing.contains("\"fresh\":false")) {
      return "the sidecar has no current view of its group: check its log";
    }
    String key = new String(name.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    return Reply.objectsIn(listing)
        .filter(entry -> Reply.field("kind", entry).equals("lock"))
        .filter(entry -> Reply.field("key", entry).equals(key))
        .map(entry -> "it is held by " + Reply.field("holder", entry))
        .findFirst()
        .orElse("");
  }

  private static String ofLease(String status) {
    if (Reply.field("certainty", status).equals("held")) {
      return "this pod holds it, but is handing it over, or another caller has the same run";
    }
    String holder = Reply.field("holder", status);
    List<String> causes = new ArrayList<>();
    causes.add(holder.isEmpty() ? "" : "it is held by " + holder);
    causes.add(Reply.field("refusal", status));
    causes.add(Reply.field("serverError", status));
    causes.removeIf(String::isEmpty);
    return String.join("; ", causes);
  }
}
