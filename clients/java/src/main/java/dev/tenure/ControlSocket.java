package dev.tenure;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.Files;
import java.nio.file.Path;

/** Where the control socket is, and what to do if nothing answers there. */
final class ControlSocket {
  private static final String POD_FOLDER = "/run/tenure-control";
  private static final String REMEDY =
      "in a pod, add the annotation tenure.dev/control; "
          + "elsewhere start `tenure run` or set TENURE_CONTROL_SOCKET";

  private final String path;

  /** @param path "": by the environment. */
  ControlSocket(String path) {
    this.path = path.isEmpty() ? Sidecar.variable("TENURE_CONTROL_SOCKET", usual()) : path;
  }

  Sidecar sidecar() {
    FakeServer fake = FakeSidecar.current();
    if (fake != null) {
      return new Sidecar("", fake);
    }
    if (path.equals("none")) {
      throw new SetupException(missing());
    }
    return new Sidecar("", path.contains("/") ? path : "./" + path);
  }

  /** Throws if a sidecar that starts later could not be reached either. */
  void checkReachable() {
    if (FakeSidecar.current() != null) {
      return;
    }
    Path file = Path.of(path).toAbsolutePath();
    try {
      file.getFileSystem().provider().checkAccess(file, AccessMode.WRITE);
    } catch (AccessDeniedException denied) {
      throw new SetupException(
          "permission denied for the control socket " + path + ": set the pod's fsGroup", denied);
    } catch (IOException absent) {
      if (!Files.isDirectory(file.resolveSibling("."))) {
        throw new SetupException(missing(), absent);
      }
    }
  }

  /** The remedy for a request that failed with {@code why}. Together they name the path once. */
  String advice(String why) {
    Path file = Path.of(path).toAbsolutePath();
    boolean mounted = file.startsWith(POD_FOLDER) && Files.isDirectory(Path.of(POD_FOLDER));
    if (!mounted && !Files.exists(file)) {
      return why.contains(path) ? REMEDY : missing();
    }
    String sidecar = why.contains(path) ? "the sidecar" : "the sidecar at " + path;
    return sidecar + " has stopped or is not responding, or this process was paused: check its status and log";
  }

  private String missing() {
    return "no control socket at " + path + ": " + REMEDY;
  }

  private static String usual() {
    String instance = Sidecar.variable("TENURE_INSTANCE", "");
    String file = instance.isEmpty() ? "/control.sock" : "/control-" + instance + ".sock";
    String home = Sidecar.variable("HOME", "");
    String state = Sidecar.variable("XDG_STATE_HOME", home.isEmpty() ? "" : home + "/.local/state");
    String folder = Sidecar.variable("XDG_RUNTIME_DIR", Sidecar.isRoot() ? "" : state);
    boolean inPod = !Sidecar.variable("KUBERNETES_SERVICE_HOST", "").isEmpty();
    return (inPod || folder.isEmpty() ? POD_FOLDER : folder + "/tenure") + file;
  }
}
