package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tenure.Busy;
import dev.tenure.NotHeld;
import dev.tenure.RunOptions;
import dev.tenure.ScheduledRunHandle;
import dev.tenure.Tenure;
import dev.tenure.TenureControl;
import dev.tenure.TenureReader;
import dev.tenure.Work;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Locks, runs, terms and shards. */
class HandleContractTest extends Contract {
  // Made before the fake is installed.
  static final TenureReader READER = new TenureReader("job");
  static final TenureControl CONTROL = new TenureControl("");

  static final Work<RuntimeException> PASS = _ -> {};
  static final Work<RuntimeException> FAIL = _ -> { throw new IllegalStateException(); };

  @Test
  void locksExcludeEachOtherAndTheirGenerationsRise() throws Exception {
    var count = new AtomicInteger();
    var generations = new CopyOnWriteArrayList<Long>();
    together(8, () -> {
      try (var lock = CONTROL.lock("count")) {
        int before = count.get();
        generations.add(lock.generation());
        Thread.sleep(10);
        count.set(before + 1);
        return true;
      }
    });
    assertEquals(8, count.get());
    assertEquals(generations.stream().sorted().distinct().toList(), generations);
  }

  @Test
  void aLockedKeyIsBusyUntilItIsClosed() throws Exception {
    String key = "a \"\u00fc\"";
    var lock = Tenure.lock(key);
    long began = System.nanoTime();
    assertThrows(Busy.class, () -> Tenure.lock(key, Duration.ofMillis(300)));
    assertTrue(System.nanoTime() - began > 250_000_000);
    assertThrows(Busy.class, () -> Tenure.lock(key, Duration.ZERO));
    var options = new RunOptions().key(key).timeout(Duration.ZERO);
    assertThrows(Busy.class, () -> Tenure.once("1", options, FAIL));
    Tenure.lock("b", Duration.ZERO).close();
    lock.close();
    assertThrows(NotHeld.class, lock::generation);
    Tenure.lock(key).close();
  }

  @Test
  void aHoldOutlastsItsLockAndCanChange() throws Exception {
    Tenure.lock("a", Duration.ZERO, Duration.ofSeconds(2)).close();
    assertThrows(Busy.class, () -> Tenure.lock("a", Duration.ZERO));
    try (var lock = Tenure.lock("a")) {
      lock.hold(Duration.ofHours(1), Duration.ofHours(1));
    }
    assertThrows(Busy.class, () -> Tenure.lock("a", Duration.ZERO));
  }

  @Test
  void aRunSucceedsOnceForItsKeyOrLease() throws Exception {
    var byKey = new RunOptions().key("mail");
    for (var options : List.of(byKey, new RunOptions())) {
      assertThrows(IllegalStateException.class, () -> CONTROL.once("day:1", options, FAIL));
      var ran = together(4, () -> CONTROL.once("day:1", options, PASS));
      assertEquals(1, Collections.frequency(ran, true));
    }
    assertTrue(Tenure.once("day:1", new RunOptions().key("other"), PASS));
    assertFalse(new TenureControl("job").once("day:1", PASS));
  }

  @Test
  void badArgumentsAreRefused() {
    var byKey = new RunOptions().key("mail");
    assertThrows(IllegalArgumentException.class, () -> Tenure.once("a b", byKey, PASS));
    assertThrows(IllegalArgumentException.class, () -> Tenure.lock("k".repeat(513)));
    assertThrows(IllegalArgumentException.class, () -> Tenure.shards(0, _ -> {}));
    assertThrows(IllegalArgumentException.class, () -> Tenure.shards(1025, _ -> {}));
  }

  @Test
  void termsShareTheLease() throws Exception {
    try (var term = READER.held(); var other = READER.held()) {
      assertEquals("job", term.lease());
      assertEquals(term.generation(), other.generation());
      assertEquals(term.generation(), READER.ask().generation());
    }
  }

  @Test
  void theOnlyPodGetsAllShardsAndCanWriteWhileTheyDrain() {
    Set<Integer> drained = ConcurrentHashMap.newKeySet();
    Thread caller = Thread.currentThread();
    var started = new AtomicInteger();
    assertThrows(InterruptedException.class, () -> Tenure.shards(3, shard -> {
      if (started.incrementAndGet() == 3) {
        caller.interrupt();
      }
      shard.stopping().join();
      shard.generation();
      drained.add(shard.number());
    }));
    assertEquals(Set.of(0, 1, 2), drained);
  }

  @Test
  void aScheduledRunDescribesItsFiring() throws Exception {
    with(Kind.SCHEDULED_RUN, (handle, _) -> {
      var run = (ScheduledRunHandle) handle;
      assertEquals(List.of("a", 1), List.of(run.key(), run.attempt()));
      assertEquals(Optional.empty(), run.lastSuccess());
      assertEquals(run.scheduledTime().truncatedTo(ChronoUnit.SECONDS), Instant.parse(run.id()));
    });
  }

  @ParameterizedTest
  @EnumSource
  void aLostHandleSignalsStopAndGivesNoGeneration(Kind kind) throws Exception {
    with(kind, (handle, stop) -> {
      assertTrue(handle.generation() > 0);
      assertFalse(stop.isDone());
      lose();
      stop.get();
      assertThrows(NotHeld.class, handle::generation);
    });
  }

  @Test
  void leavingALostLockOrRunFails() throws Exception {
    var lock = Tenure.lock("a");
    assertThrows(NotHeld.class, () -> Tenure.once("1", run -> {
      lose();
      run.awaitEnd();
    }));
    lock.awaitEnd();
    assertThrows(NotHeld.class, lock::close);
  }
}
