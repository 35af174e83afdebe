package dev.tenure;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;

/** Prints the id for each argument SECONDS,ZONE,MILLISECONDS. */
public class TickIds {
  public static void main(String[] arguments) {
    for (String argument : arguments) {
      String[] parts = argument.split(",");
      Duration period = Duration.ofSeconds(Long.parseLong(parts[0]));
      Instant now = Instant.ofEpochMilli(Long.parseLong(parts[2]));
      System.out.println(Ticks.id(period, ZoneId.of(parts[1]), now));
    }
  }
}
