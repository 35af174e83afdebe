package dev.tenure;

/** Reads a switch from the environment, as the sidecar does. Public for the ShedLock provider. */
public final class EnvironmentSwitch {
  private EnvironmentSwitch() {}

  /** @throws SetupException if the variable is set, and is neither true nor false. */
  public static boolean isOn(String variable) {
    String value = System.getenv().getOrDefault(variable, "");
    return switch (value) {
      case "true", "True", "TRUE", "1" -> true;
      case "false", "False", "FALSE", "0", "" -> false;
      default ->
          throw new SetupException(variable + " is '" + value + "': set it to true or false");
    };
  }
}
