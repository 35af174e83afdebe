package dev.tenure;

import java.lang.System.Logger.Level;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/** Writes to the System.Logger named dev.tenure. */
final class Log {
  static final long FIRST_REMINDER_S = 10;
  private static final long NEXT_REMINDER_S = 60;
  private static final ScheduledExecutorService TIMER = Threads.timer();

  private Log() {}

  static void debug(String message) {
    write(Level.DEBUG, message, null);
  }

  static void warn(String message) {
    write(Level.WARNING, message, null);
  }

  static void warn(String message, Throwable cause) {
    write(Level.WARNING, message, cause);
  }

  static void error(String message, Throwable cause) {
    write(Level.ERROR, message, cause);
  }

  /**
   * Logs a message after some seconds and then every minute, until the result is cancelled.
   *
   * @param message gets the seconds since this call. It may ask the sidecar.
   */
  static Future<?> remind(Level level, LongFunction<String> message) {
    long began = Sidecar.msSinceBoot();
    Runnable line =
        () -> write(level, message.apply((Sidecar.msSinceBoot() - began + 500) / 1000), null);
    return TIMER.scheduleWithFixedDelay(line, FIRST_REMINDER_S, NEXT_REMINDER_S, TimeUnit.SECONDS);
  }

  /** Logs a message once after some seconds, unless the result is cancelled. */
  static Future<?> warnLater(String message) {
    return TIMER.schedule(() -> warn(message), FIRST_REMINDER_S, TimeUnit.SECONDS);
  }

  private static void write(Level level, String message, Throwable cause) {
    System.getLogger("dev.tenure").log(level, message, cause);
  }
}
