package dev.tenure;

import java.nio.charset.StandardCharsets;
import java.util.List;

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

  /** Whether the handle is from a {@link FakeSidecar}. */
  final boolean isFake;

  /** Whether this handle has begun its term in some database. */
  volatile boolean begun;

  private FencedResource(Sidecar from, String flag, String name, Object... arguments) {
    this.isFake = from.address instanceof FakeServer;
    this.flag = flag;
    this.name = name;
    this.arguments = List.of(arguments);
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
}
