package shop;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tenure.FakeRun;
import dev.tenure.FakeSidecar;
import dev.tenure.Handle;
import dev.tenure.NotHeld;
import dev.tenure.RunOptions;
import dev.tenure.ScheduledWork;
import dev.tenure.Tenure;
import dev.tenure.TenureControl;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;

/**
 * The base of the tests that run both beside a fake and beside a real sidecar. Each test gets a new
 * one, and the account 1 with nothing settled.
 */
@Timeout(120)
abstract class Contract {
  static final String URL = System.getenv("JDBC_URL");

  /** The program `tenure`; null for the fake. */
  private static final String TENURE = System.getProperty("tenure");

  enum Kind {
    LOCK,
    TERM,
    RUN,
    RUN_BY_KEY,
    SHARD,
    SCHEDULED_RUN
  }

  interface Block {
    void run(Handle handle, CompletableFuture<String> stop) throws Exception;
  }

  private FakeSidecar fake;
  private FakeRun fakeRun;
  private Process sidecar;

  @BeforeEach
  void start() throws Exception {
    query("UPDATE account SET settled = 0 RETURNING id");
    if (TENURE == null) {
      fake = FakeSidecar.install();
      fakeRun = new FakeRun(Instant.now());
      return;
    }
    sidecar =
        new ProcessBuilder(TENURE, "run", "--embedded", "--group", "shop", "--lease", "job",
                "--no-status-tcp", "--no-probe")
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    while (Tenure.ask("job").msLeft() == 0) {
      assertTrue(sidecar.isAlive());
      Thread.sleep(20);
    }
  }

  @AfterEach
  void stop() throws InterruptedException {
    if (fake != null) {
      fake.close();
    } else {
      lose();
    }
  }

  /** Ends every handle. */
  void lose() throws InterruptedException {
    if (fake != null) {
      fake.lose();
      fakeRun.lose();
    } else {
      sidecar.destroyForcibly().waitFor();
    }
  }

  /** Runs the block once with such a handle. Only the block's own failure is thrown. */
  void with(Kind kind, Block block) throws Exception {
    var done = new CompletableFuture<Void>();
    Block once =
        (handle, stop) -> {
          try {
            if (!done.isDone()) {
              block.run(handle, stop);
              done.complete(null);
            }
          } catch (Throwable failure) {
            done.completeExceptionally(failure);
          }
        };
    Thread holder = Thread.ofPlatform().start(() -> {
      try {
        hold(kind, once);
      } catch (NotHeld | InterruptedException ended) {
        // By the block, or after it.
      } catch (Exception error) {
        done.completeExceptionally(error);
      }
    });
    try {
      done.get();
    } finally {
      holder.interrupt();
      holder.join();
    }
  }

  private void hold(Kind kind, Block block) throws Exception {
    switch (kind) {
      case LOCK -> {
        try (var lock = Tenure.lock("a")) {
          block.run(lock, lock.ended());
        }
      }
      case TERM -> {
        try (var term = Tenure.held("job")) {
          block.run(term, term.ended());
        }
      }
      case RUN -> new TenureControl("job").once("1", run -> block.run(run, run.ended()));
      case RUN_BY_KEY ->
          Tenure.once("1", new RunOptions().key("a"), run -> block.run(run, run.ended()));
      case SHARD -> Tenure.shards(1, shard -> block.run(shard, shard.stopping()));
      case SCHEDULED_RUN -> {
        ScheduledWork work = run -> block.run(run, run.ended());
        if (fake != null) {
          fakeRun.withKey("a").fire(work);
        } else {
          Tenure.schedule("a", "@every 1s", work);
        }
      }
    }
  }

  /** What another session sees. */
  static int settled() throws SQLException {
    return query("SELECT settled FROM account WHERE id = 1");
  }

  private static int query(String sql) throws SQLException {
    try (Connection connection = DriverManager.getConnection(URL)) {
      var rows = connection.createStatement().executeQuery(sql);
      rows.next();
      return rows.getInt(1);
    }
  }

  static <T> List<T> together(int count, Callable<T> call) throws Exception {
    var results = new ArrayList<T>();
    try (var threads = Executors.newFixedThreadPool(count)) {
      for (var result : threads.invokeAll(Collections.nCopies(count, call))) {
        results.add(result.get());
      }
    }
    return results;
  }
}
