package dev.tenure;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A response from a grant's route, on a connection that stays open until this is closed. */
final class Reply implements AutoCloseable {
  // No JSON parser, as in Sidecar.
  private static final Pattern GRANT = Pattern.compile("\"grant\":\"([a-z0-9-]{1,64})\"");
  private static final Pattern HOLDER = Sidecar.text("holder", 1000, "\"");
  private static final Pattern REASON = Pattern.compile("\"reason\":\"([a-z-]{1,64})\"");
  private static final Pattern WAITED_MS = Pattern.compile("\"waitedMs\":([0-9]{1,15})[,}]");
  private static final Pattern ENDED_AGO_MS = Pattern.compile("\"endedAgoMs\":([0-9]{1,15})[,}]");
  private static final Pattern ERROR = Sidecar.text("error", 1000, ""); // cut there
  private static final Pattern SHARD = Pattern.compile("\"shard\":([0-9]{1,9})[,}]");
  private static final Pattern ATTEMPT = Pattern.compile("\"attempt\":([0-9]{1,9})[,}]");
  private static final String DRAINING = "\"draining\":true";

  /** An entry in a worker's list. */
  record ListedShard(int number, String grant, String holder, boolean draining) {}

  /** The part of a grant that describes an attempt of a scheduled job. */
  record Firing(Instant scheduledTime, Optional<Instant> lastSuccess, int attempt) {}

  /** A draining term, and a response that is not understood, are refusals. */
  final Claim claim;

  private final String text;
  private final Sidecar.Stream stream; // may be null

  private Reply(Claim claim, String text, Sidecar.Stream stream) {
    this.claim = claim;
    this.text = text;
    this.stream = stream;
  }

  /**
   * An interrupt ends the wait, and stays set.
   *
   * @param request the method and the target.
   * @param ofGroup it is about a lock, worker or shard.
   * @param headers each with its line end.
   */
  static Reply to(Sidecar sidecar, String request, long withinMs, boolean ofGroup, String headers) {
    long asked = Sidecar.msSinceBoot();
    Sidecar.Stream stream = null;
    try {
      stream = sidecar.send(request, asked + withinMs, "Content-Length: 0\r\n" + headers);
      String text = stream.response(asked + withinMs);
      return new Reply(read(text, asked, ofGroup).with(text), text, stream);
    } catch (SocketTimeoutException silence) {
      return new Reply(Claim.none(Claim.NO_ANSWER), "", stream);
    } catch (IOException error) {
      return new Reply(sidecar.absent(error), "", stream);
    }
  }

  private static Claim read(String text, long asked, boolean ofGroup) {
    long told = Long.parseLong("0" + find(WAITED_MS, text));
    long waited = Math.min(told, Sidecar.msSinceBoot() - asked);
    Claim claim = Sidecar.read(text, asked + waited, HOLDER);
    if (claim.status != 0) {
      String reason = find(REASON, text);
      boolean named = claim.isTemporary() && !reason.isEmpty();
      String why = ofGroup ? explained(reason, text) : reason;
      return Claim.refused(claim.status, named ? why : claim.why, reason);
    }
    if (claim.generation == 0 || find(GRANT, text).isEmpty()) {
      return Claim.refused(200, "the answer was not understood");
    }
    return !ofGroup && text.contains(DRAINING)
        ? Claim.refused(409, "the lease is being handed over or paused", "draining")
        : claim;
  }

  private static String find(Pattern field, String text) {
    Matcher found = field.matcher(text);
    return found.find() ? Sidecar.unescaped(found) : "";
  }

  private static String explained(String reason, String text) {
    String error = find(ERROR, text).replace(reason + ": ", "");
    return error.isEmpty() || error.equals(reason) ? reason : reason + ": " + error;
  }

  /** Why a request was refused, with the sidecar's explanation, which names the holder. */
  static String cause(Claim refusal) {
    boolean hasMore = refusal.why.equals(refusal.reason);
    return hasMore ? explained(refusal.reason, refusal.document) : refusal.why;
  }

  /** Whether the sidecar is still proving that a silent holder is dead. */
  static boolean isProving(Claim refusal) {
    return refusal.status == 503 && refusal.document.contains("\"proofMs\":");
  }

  /** The first string with that name in a JSON text, or "". */
  static String field(String name, String text) {
    return find(Sidecar.text(name, 1000, ""), text);
  }

  /** Splits a JSON text before each object. */
  static Stream<String> objectsIn(String text) {
    return Arrays.stream(text.split("\\{(?=\")"));
  }

  /** The holder that a refusal names, or "". */
  static String holderIn(Claim refusal) {
    return find(HOLDER, refusal.document);
  }

  /** The time since the end of a run that is done; 0 if the refusal does not say. */
  static long endedAgoMs(Claim refusal) {
    return Long.parseLong("0" + find(ENDED_AGO_MS, refusal.document));
  }

  static List<ListedShard> shardsIn(Claim worker) {
    return objectsIn(worker.document)
        .filter(entry -> SHARD.matcher(entry).find())
        .map(
            entry ->
                new ListedShard(
                    Integer.parseInt(find(SHARD, entry)),
                    find(GRANT, entry),
                    find(HOLDER, entry),
                    entry.contains(DRAINING)))
        .toList();
  }

  String grant() {
    return find(GRANT, text);
  }

  /** Null if the response describes none. */
  Firing firing() {
    try {
      return new Firing(
          Instant.parse(field("scheduledTime", text)),
          Optional.of(field("lastSuccess", text)).filter(at -> !at.isEmpty()).map(Instant::parse),
          Integer.parseInt(find(ATTEMPT, text)));
    } catch (DateTimeException | NumberFormatException unclear) {
      return null;
    }
  }

  /** Whether the request had a connection. */
  boolean reached() {
    return stream != null;
  }

  /** Withdraws the request. Returns the grant of a response, even of a late one, or "". */
  String hangUp() {
    return stream == null ? "" : find(GRANT, stream.hangUp());
  }

  boolean recording() {
    return claim.status == 503 && text.contains("\"recording\":true");
  }

  boolean recorded() {
    return claim.status == 200 && text.contains("\"recorded\":true");
  }

  /** Whether the connection has been closed. It does not wait. */
  boolean disconnected() {
    try {
      return !stream.read();
    } catch (IOException reset) {
      return true;
    }
  }

  @Override
  public void close() {
    if (stream != null) {
      stream.close();
    }
  }
}
