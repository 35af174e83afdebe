package dev.tenure;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Answers all calls of this process in memory, for a unit test. It is the only pod of its group,
 * and holds every lease. Its schedules never fire, and its handles' {@code fenced} needs no fence.
 */
public final class FakeSidecar implements AutoCloseable {
  private static final List<FakeSidecar> OPEN = new CopyOnWriteArrayList<>();
  private static final InheritableThreadLocal<FakeSidecar> OF_THREAD =
      new InheritableThreadLocal<>();

  private final FakeServer server;
  private final FakeSidecar hidden = ofThread(); // may be null

  private FakeSidecar(FakeServer server) {
    this.server = server;
    OPEN.add(this);
    OF_THREAD.set(this);
  }

  /**
   * Installs an empty fake. If several are open, as in parallel tests, a thread uses the one that
   * it or its creator has installed, or else the newest.
   */
  public static synchronized FakeSidecar install() {
    return new FakeSidecar(new FakeServer());
  }

  /** The installed fake, or a new one. It lasts until all its users have closed it. */
  static synchronized FakeSidecar share() {
    return new FakeSidecar(Objects.requireNonNullElseGet(current(), FakeServer::new));
  }

  /** Null unless a fake is installed. */
  static FakeServer current() {
    FakeSidecar chosen = ofThread();
    if (chosen == null) {
      chosen = OPEN.stream().reduce((older, newer) -> newer).orElse(null);
    }
    return chosen == null ? null : chosen.server;
  }

  private static FakeSidecar ofThread() {
    FakeSidecar fake = OPEN.isEmpty() ? null : OF_THREAD.get();
    while (fake != null && !OPEN.contains(fake)) {
      fake = fake.hidden;
    }
    return fake;
  }

  /** Ends the open handles of this key or lease, as in a takeover. */
  public void lose(String name) {
    server.lose(Objects.requireNonNull(name, "name"));
  }

  /** Ends all open handles. */
  public void lose() {
    server.lose(null);
  }

  /** Removes the fake. Its open handles are lost, and its waiting calls fail. */
  @Override
  public void close() {
    synchronized (FakeSidecar.class) {
      if (OPEN.remove(this) && OPEN.stream().noneMatch(other -> other.server == server)) {
        server.close();
      }
    }
  }
}
