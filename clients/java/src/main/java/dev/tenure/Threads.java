package dev.tenure;

import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The client's own platform threads. None of them keeps the JVM alive. */
final class Threads {
  private Threads() {}

  static Thread daemon(Runnable task) {
    return Thread.ofPlatform().name("tenure-query").daemon().unstarted(task);
  }

  /** Its one thread ends when it has been idle for a minute. */
  static ScheduledExecutorService timer() {
    var timer = new ScheduledThreadPoolExecutor(1, Threads::daemon);
    timer.setRemoveOnCancelPolicy(true);
    timer.setKeepAliveTime(1, TimeUnit.MINUTES);
    timer.allowCoreThreadTimeOut(true);
    return timer;
  }
}
