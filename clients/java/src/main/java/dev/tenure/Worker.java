package dev.tenure;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Runs the shards of one worker grant. */
final class Worker {
  private static final String LOST = "the shard was lost";

  private final Grant grant;
  private final int count;
  private final ShardWork work;
  private final Map<Integer, Shard> shards = new HashMap<>(); // the latest of each number
  private final Set<Shard> replaced = new HashSet<>(); // earlier ones that had not finished
  private boolean leaving;

  /** Completed after {@link #serve}, when all work has returned and the grant is closed. */
  final CompletableFuture<Void> finished = new CompletableFuture<>();

  Worker(Grant grant, int count, ShardWork work) {
    this.grant = grant;
    this.count = count;
    this.work = work;
  }

  /** Ends when the grant is lost or the thread is interrupted. It does not wait for the work. */
  void serve(Claim joined) throws InterruptedException {
    Term term = new Term(grant, joined, Term.Use.WORKER, this::hear);
    term.ended().thenAccept(this::loseAll);
    try {
      term.awaitEnd();
    } finally {
      List<Shard> last = leave();
      if (term.ended().isDone()) {
        loseAll(term.ended().join());
      }
      last.forEach(shard -> shard.stop(Shard.DRAINING));
      grant.release(); // the sidecar takes no more shards
      // A disconnect would tell the sidecar that the work of all shards has stopped.
      var ends = last.stream().map(shard -> shard.finished).toArray(CompletableFuture<?>[]::new);
      CompletableFuture.allOf(ends).thenRun(() -> close(term));
    }
  }

  private synchronized void loseAll(String why) {
    boolean lostAny = false;
    for (Shard shard : leave()) {
      lostAny |= shard.lose(why);
    }
    if (lostAny) {
      Log.warn("lost " + grant.description + ": " + why);
    }
  }

  private void close(Term term) {
    try {
      term.close();
      grant.close();
    } finally {
      finished.complete(null);
    }
  }

  private synchronized List<Shard> leave() {
    leaving = true;
    return Stream.concat(shards.values().stream(), replaced.stream()).toList();
  }

  private synchronized void hear(Claim claim) {
    if (claim.msLeft() == 0) {
      return;
    }
    Set<String> granted = new HashSet<>();
    for (Reply.ListedShard listed : Reply.shardsIn(claim)) {
      granted.add(listed.grant());
      update(listed, claim);
    }
    List<Shard> lost = new ArrayList<>();
    for (Shard shard : shards.values()) {
      if (!granted.contains(shard.listed.grant()) && shard.lose(LOST)) {
        lost.add(shard);
      }
    }
    lost.forEach(shard -> shard.logLoss(LOST)); // last, because logging can block
  }

  private void update(Reply.ListedShard listed, Claim claim) {
    Shard last = shards.get(listed.number());
    boolean known = last != null && last.listed.grant().equals(listed.grant());
    if (known && listed.draining()) {
      last.stop(Shard.DRAINING);
    }
    if (leaving || (known && !last.finished.isDone())) {
      return;
    }
    if (last != null && !last.finished.isDone()) {
      last.loseAlone(LOST);
      replaced.removeIf(earlier -> earlier.finished.isDone());
      replaced.add(last);
    }
    FencedResource resource = FencedResource.shard(grant.sidecar, claim, listed.number(), count);
    Shard shard = new Shard(listed, count, grant.shard(listed), resource);
    // A grant that is listed after its unlock is only unlocked again.
    if (listed.draining() || known) {
      shard.stop(Shard.DRAINING);
    }
    new Thread(() -> shard.run(work), "tenure-shard-" + listed.number()).start();
    shards.put(listed.number(), shard);
  }
}
