package dev.tenure;

import java.io.IOException;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The address of a fake sidecar, with connections in memory. All else works as with a real one. */
@SuppressWarnings("serial") // it is never serialized
final class FakeServer extends SocketAddress {
  private static final long CHECK_HOLD_EVERY_MS = 20;

  private final FakeGrants grants = new FakeGrants();
  private final List<Request> waiting = new ArrayList<>(); // in the order of their arrival
  private boolean closed;

  /** @param line the method and the target. */
  synchronized Sidecar.Stream send(String line) {
    Request request = new Request(line.split(" ")[1]);
    waiting.add(request);
    settle();
    settle(); // it may be the unlock that the others wait for
    return request;
  }

  synchronized void lose(String name) {
    grants.lose(name);
  }

  synchronized void close() {
    closed = true;
    settle();
  }

  @Override
  public String toString() {
    return "the fake sidecar";
  }

  private void settle() {
    List.copyOf(waiting).forEach(Request::serve);
  }

  private final class Request implements Sidecar.Stream {
    private final String path;
    private final Map<String, String> fields = new HashMap<>();
    private final long waitsUntilMs;
    private String response = "";

    Request(String target) {
      String[] parts = target.split("[?&]");
      path = parts[0];
      for (int i = 1; i < parts.length; i++) {
        String[] pair = parts[i].split("=", 2);
        fields.put(pair[0], URLDecoder.decode(pair[1], StandardCharsets.UTF_8));
      }
      waitsUntilMs =
          Sidecar.msSinceBoot() + FakeGrants.durationMs(fields.getOrDefault("wait", "forever"));
    }

    private void serve() {
      long now = Sidecar.msSinceBoot();
      var answer = closed ? FakeGrants.CLOSED : grants.answer(this, path, fields, now);
      if (!answer.isBusy() || now >= waitsUntilMs) {
        byte[] body = ("{" + answer.fields() + "}").getBytes(StandardCharsets.UTF_8);
        response =
            "HTTP/1.1 " + answer.status() + " \r\nContent-Length: " + body.length + "\r\n\r\n"
                + new String(body, StandardCharsets.ISO_8859_1);
        waiting.remove(this);
        FakeServer.this.notifyAll();
      }
    }

    @Override
    public String response(long deadlineMs) throws IOException {
      synchronized (FakeServer.this) {
        while (waiting.contains(this) && Sidecar.msSinceBoot() < deadlineMs) {
          try {
            FakeServer.this.wait(CHECK_HOLD_EVERY_MS);
          } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            break;
          }
          if (waiting.contains(this)) {
            serve(); // its wait or a hold may be over
          }
        }
        if (response.isEmpty()) {
          throw new SocketTimeoutException();
        }
        return response;
      }
    }

    @Override
    public String readAll(long deadlineMs) throws IOException {
      return response(deadlineMs);
    }

    @Override
    public String hangUp() {
      synchronized (FakeServer.this) {
        waiting.remove(this);
        return response;
      }
    }

    /** A watch ends at once, so its caller polls. */
    @Override
    public boolean hearsBy(long deadlineMs) {
      return true;
    }

    @Override
    public boolean read() {
      return fields.containsKey("bind");
    }

    @Override
    public void close() {
      synchronized (FakeServer.this) {
        waiting.remove(this);
        grants.disconnect(this);
        settle();
      }
    }
  }
}
