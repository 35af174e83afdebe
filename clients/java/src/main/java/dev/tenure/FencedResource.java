package dev.tenure;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The lease, lock or shard of one handle, as the PostgreSQL trigger fence names it. Every handle
 * has one, so it must not use java.sql, which a runtime may lack.
 */
final class FencedResource {
  /** An SQL expression for the name, with a parameter for each argument. */
  final String name;

  final List<Object> arguments;

  /** The flag of `tenure fence postgres` that installs its fence, with its value. */
  final String flag;

  /** Whether the handle is from a {@link FakeSidecar}, or is a {@link FakeRun}. */
  final boolean isFake;

  /** Whether this handle has begun its term in some database. */
  volatile boolean begun;

  /** Completed when the caller that is beginning the term through an ORM is done; else null. */
  final AtomicReference<CompletableFuture<Void>> beginning = new AtomicReference<>();

  private final String literalName;

  private FencedResource(Sidecar from, String flag, String name, Object... arguments) {
    this(from.address instanceof FakeServer, flag, name, arguments);
  }

  private FencedResource(boolean isFake, String flag, String name, Object[] arguments) {
    this.isFake = isFake;
    this.flag = flag;
    this.name = name;
    this.arguments = List.of(arguments);
    Object[] literals = this.arguments.stream().map(FencedResource::literal).toArray();
    this.literalName = name.replace("?", "%s").formatted(literals);
  }

  /** For a {@link FakeRun}. */
  static FencedResource fake() {
    return new FencedResource(true, "", "", new Object[0]);
  }

  static FencedResource lease(Sidecar from, String lease) {
    return new FencedResource(from, "--lease " + lease, "?", lease);
  }

  static FencedResource lock(Sidecar from, Claim grant, String key) {
    String group = Reply.field("group", grant.document);
    // As bytes, because the database's encoding may not be able to hold the key as text.
    byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
    return new FencedResource(from, "--group " + group, "tenure.lock_name(?, ?)", group, bytes);
  }

  static FencedResource shard(Sidecar from, Claim worker, int number, int count) {
    String group = Reply.field("group", worker.document);
    return new FencedResource(
        from, "--group " + group, "tenure.shard_name(?, ?, ?)", group, number, count);
  }

  /** The arguments of the fence's functions, for an ORM, whose placeholders are unknown. */
  String literalTerm(long generation, String holder) {
    return literalName + ", " + generation + ", " + literal(holder);
  }

  /** In hex, so that no character of a name means anything to SQL or to an ORM. */
  private static String literal(Object value) {
    return switch (value) {
      case byte[] bytes -> "decode('" + HexFormat.of().formatHex(bytes) + "','hex')";
      // The collation of convert_from would keep the fence from using its indexes.
      case String text ->
          "convert_from(" + literal(text.getBytes(StandardCharsets.UTF_8)) + ",'UTF8')"
              + " COLLATE \"default\"";
      default -> value.toString(); // a number
    };
  }
}
