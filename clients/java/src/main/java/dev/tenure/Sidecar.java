package dev.tenure;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.URLEncoder;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One sidecar and one of its leases: questions over plain sockets, each with a time limit. */
final class Sidecar {
  /** A sidecar that says nothing for so long is lost. */
  static final long ANSWER_WITHIN_MS = 1000;
  static final long STALLED_MS = 100;
  private static final int LARGEST_ANSWER = 64 * 1024;
  private static final int LARGEST_RESPONSE = 1024 * 1024; // a list of 1,024 shards fits
  private static final long BACKLOG_RETRY_NS = 20_000_000;

  // No JSON parser: a quote inside a JSON string is escaped, so no name that
  // others chose can look like a key.
  private static final Pattern GENERATION =
      Pattern.compile("\"generation\":\"([1-9][0-9]{0,15})\"");
  private static final Pattern HOLDER = text("identity", 1000, "\"");
  private static final Pattern LEASE = text("lease", 253, "\"");
  private static final Pattern REASON = text("error", 300, ""); // cut there
  private static final Pattern LEFT_MS = Pattern.compile("\"toRenewBy\":([0-9]{1,9})[,}]");
  private static final Pattern LENGTH = Pattern.compile("\r\nContent-Length: ([0-9]{1,9})\r\n");
  private static final Pattern STATUS = Pattern.compile("^HTTP/1\\.. (\\d{3}) ");

  final SocketAddress address;
  final String lease;
  private final String query;

  Sidecar(String lease, String where) {
    this(lease, find(where));
  }

  Sidecar(String lease, SocketAddress address) {
    this.address = address;
    this.lease = lease;
    this.query =
        lease.isEmpty() ? "" : "?lease=" + URLEncoder.encode(lease, StandardCharsets.UTF_8);
  }

  private static SocketAddress find(String where) {
    String found = where.isEmpty() ? variable("TENURE_SOCKET", usualSocket()) : where;
    int colon = found.lastIndexOf(':');
    return found.contains("/")
        ? UnixDomainSocketAddress.of(found)
        : new InetSocketAddress(
            found.substring(0, colon), Integer.parseInt(found.substring(colon + 1)));
  }

  /** The installed fake, if there is one. */
  Sidecar orFake() {
    FakeServer fake = FakeSidecar.current();
    return fake == null ? this : new Sidecar(lease, fake);
  }

  /** Where `tenure run` puts it. No second path is tried: another sidecar may be there. */
  private static String usualSocket() {
    boolean inPod = !variable("KUBERNETES_SERVICE_HOST", "").isEmpty();
    String named = variable("TENURE_STATUS_SOCKET", "");
    if (!inPod && !named.isEmpty()) {
      return named.equals("none") ? "/dev/null" : Path.of(".").resolve(named).toString();
    }
    String folder = "/run";
    if (!inPod && !isRoot()) {
      String home = variable("HOME", "");
      folder = variable("XDG_STATE_HOME", home.isEmpty() ? folder : home + "/.local/state");
    }
    String instance = variable("TENURE_INSTANCE", "");
    String name = instance.isEmpty() ? "tenure" : "tenure-" + instance;
    return variable("XDG_RUNTIME_DIR", folder) + "/tenure/" + name + ".sock";
  }

  static boolean isRoot() {
    try {
      return Files.getAttribute(Path.of("/proc/self"), "unix:uid").equals(0);
    } catch (IOException | UnsupportedOperationException notLinux) {
      return "root".equals(System.getProperty("user.name"));
    }
  }

  static String variable(String name, String otherwise) {
    String value = System.getenv(name);
    return value == null || value.isEmpty() ? otherwise : value;
  }

  /** Equal for all objects that query the same lease of the same sidecar. */
  Object key() {
    return List.of(address, query);
  }

  Claim ask() {
    // A hand-over waits for the validity of the last response, so a caller that
    // asks again anyway requests a short one.
    return ask("Tenure-Validity-Ms: 10000\r\n");
  }

  Claim ask(String headers) {
    Supplier<Claim> request = () -> patiently(() -> request(headers));
    return SharedQuery.ask(List.of(key(), headers), request);
  }

  /**
   * Asks again if the request outlasted its timeout, which means that this process was stalled:
   * any answer is old, and a timeout is not the sidecar's fault.
   */
  static Claim patiently(Supplier<Claim> request) {
    long began = msSinceBoot();
    Claim claim = request.get();
    return msSinceBoot() - began > ANSWER_WITHIN_MS + STALLED_MS ? request.get() : claim;
  }

  private Claim request(String headers) {
    long asked = msSinceBoot(); // before asking: the answer may be slow (S1)
    try {
      return read(get("/v1/generation", asked + ANSWER_WITHIN_MS, headers), asked, HOLDER);
    } catch (SocketTimeoutException error) {
      return Claim.none(Claim.NO_ANSWER);
    } catch (IOException error) {
      return absent(error);
    }
  }

  Claim absent(IOException error) {
    return Claim.none("no sidecar answers at " + address + ": " + error.getMessage());
  }

  /** The connection of one request. */
  interface Stream extends AutoCloseable {
    /** False if nothing came until then. */
    boolean hearsBy(long deadlineMs) throws IOException;

    /** Reads one response by its Content-Length, and leaves the connection open for read(). */
    String response(long deadlineMs) throws IOException;

    /** One deadline for all of it: what comes byte by byte is no answer. */
    String readAll(long deadlineMs) throws IOException;

    /** Withdraws the request, waits a second for the rest of its response, and returns all. */
    String hangUp();

    /** Drops what came. False at the end of the stream. */
    boolean read() throws IOException;

    @Override
    void close();
  }

  /** Waits with a limit, which a blocking channel over a Unix socket has not. */
  private static final class SocketStream implements Stream {
    private final SocketChannel channel;
    private final Selector selector;
    private String received = ""; // by response()

    private SocketStream(SocketAddress to) throws IOException {
      channel =
          SocketChannel.open(
              to instanceof UnixDomainSocketAddress
                  ? StandardProtocolFamily.UNIX
                  : StandardProtocolFamily.INET);
      channel.configureBlocking(false);
      selector = Selector.open();
    }

    private boolean awaits(int what, long deadlineMs) throws IOException {
      long left = deadlineMs - msSinceBoot();
      channel.register(selector, what);
      return left > 0 && selector.select(key -> {}, left) > 0;
    }

    private void await(int what, long deadlineMs) throws IOException {
      if (!awaits(what, deadlineMs)) {
        throw new SocketTimeoutException();
      }
    }

    @Override
    public boolean hearsBy(long deadlineMs) throws IOException {
      return awaits(SelectionKey.OP_READ, deadlineMs);
    }

    @Override
    public String response(long deadlineMs) throws IOException {
      ByteBuffer bytes = ByteBuffer.allocate(4096);
      while (bytes.position() < LARGEST_RESPONSE) {
        if (!bytes.hasRemaining()) {
          bytes = ByteBuffer.allocate(4 * bytes.capacity()).put(bytes.flip());
        }
        await(SelectionKey.OP_READ, deadlineMs);
        int before = bytes.position();
        if (channel.read(bytes) < 0) {
          throw new IOException("the connection was closed");
        }
        String text = new String(bytes.array(), 0, bytes.position(), StandardCharsets.ISO_8859_1);
        received += text.substring(before);
        int head = text.indexOf("\r\n\r\n");
        Matcher length = LENGTH.matcher(text);
        if (head >= 0
            && length.find()
            && text.length() >= head + 4 + Integer.parseInt(length.group(1))) {
          selector.close(); // saves two descriptors for each lock
          return text;
        }
      }
      throw new IOException("an answer without end");
    }

    @Override
    public String readAll(long deadlineMs) throws IOException {
      ByteBuffer answer = ByteBuffer.allocate(LARGEST_ANSWER);
      while (answer.hasRemaining()) {
        await(SelectionKey.OP_READ, deadlineMs);
        if (channel.read(answer) < 0) {
          return StandardCharsets.ISO_8859_1.decode(answer.flip()).toString();
        }
      }
      throw new IOException("an answer without end");
    }

    @Override
    public String hangUp() {
      try {
        if (selector.isOpen()) {
          channel.shutdownOutput();
          response(msSinceBoot() + ANSWER_WITHIN_MS);
        }
      } catch (IOException ended) {
        // Nothing more comes.
      }
      return received;
    }

    @Override
    public boolean read() throws IOException {
      return channel.read(ByteBuffer.allocate(LARGEST_ANSWER)) >= 0;
    }

    @Override
    public void close() {
      try (channel;
          selector) {
        // Both, whatever the first says.
      } catch (IOException error) {
        // It is gone all the same.
      }
    }
  }

  Stream open(String path, long deadlineMs, String headers) throws IOException {
    return send("GET " + path + query, deadlineMs, headers);
  }

  /** @param line the method and the target. */
  Stream send(String line, long deadlineMs, String headers) throws IOException {
    if (address instanceof FakeServer fake) {
      return fake.send(line);
    }
    // Under `tenure exec`, the response binds the sidecar only while the command runs.
    String work = System.getenv().getOrDefault("TENURE_GENERATION", "");
    if (work.matches("[0-9]+")) {
      headers += "Tenure-Work: " + work + "\r\n";
    }
    SocketStream stream = connect(deadlineMs);
    try {
      String request =
          line + " HTTP/1.1\r\nHost: localhost\r\n" + headers
              + "Accept: application/json\r\nConnection: close\r\n\r\n";
      ByteBuffer bytes = StandardCharsets.US_ASCII.encode(request);
      while (bytes.hasRemaining()) {
        stream.await(SelectionKey.OP_WRITE, deadlineMs);
        stream.channel.write(bytes);
      }
      return stream;
    } catch (IOException error) {
      stream.close();
      throw error;
    }
  }

  private SocketStream connect(long deadlineMs) throws IOException {
    long retryUntil = Math.min(deadlineMs, msSinceBoot() + ANSWER_WITHIN_MS);
    while (true) {
      SocketStream stream = new SocketStream(address);
      try {
        if (!stream.channel.connect(address)) {
          stream.await(SelectionKey.OP_CONNECT, deadlineMs);
          stream.channel.finishConnect();
        }
        return stream;
      } catch (IOException error) {
        stream.close();
        // Many locks or shards can fill the socket's backlog for a moment.
        boolean backlogFull =
            error instanceof SocketException
                && String.valueOf(error.getMessage()).contains("temporarily unavailable");
        if (!backlogFull || msSinceBoot() >= retryUntil || Thread.currentThread().isInterrupted()) {
          throw error;
        }
        LockSupport.parkNanos(BACKLOG_RETRY_NS);
      }
    }
  }

  private String get(String path, long deadlineMs, String headers) throws IOException {
    try (Stream stream = open(path, deadlineMs, headers)) {
      return stream.readAll(deadlineMs);
    }
  }

  static Pattern text(String key, int most, String end) {
    String character = "(?:[^\"\\\\\\p{Cntrl}]|\\\\.)";
    return Pattern.compile("\"" + key + "\":\"(" + character + "{1," + most + "})" + end);
  }

  static String unescaped(Matcher text) {
    return text.group(1).replaceAll("\\\\(.)", "$1");
  }

  /** An answer that is not understood is no authority. */
  static Claim read(String answer, long asked, Pattern holderField) {
    Matcher head = STATUS.matcher(answer);
    int status = head.find() ? Integer.parseInt(head.group(1)) : 0;
    switch (status) {
      case 200:
        break;
      case 0:
        return Claim.none("the answer was not understood");
      case 409:
        return Claim.refused(status, "standby");
      case 503:
        return Claim.refused(status, "uncertain");
      default:
        Matcher reason = REASON.matcher(answer);
        String said = reason.find() ? ": " + unescaped(reason) : "";
        return Claim.refused(status, "the sidecar answered " + status + said);
    }
    Matcher length = LENGTH.matcher(answer);
    int body = answer.indexOf("\r\n\r\n") + 4;
    if (!length.find() || Integer.parseInt(length.group(1)) != answer.length() - body) {
      return Claim.none("the answer was cut short");
    }
    Matcher generation = GENERATION.matcher(answer);
    Matcher holder = holderField.matcher(answer);
    Matcher left = LEFT_MS.matcher(answer);
    if (!generation.find() || !holder.find() || !left.find()) {
      return Claim.none("the answer was not understood");
    }
    // Rounded down once more, since this clock shows hundredths of a second.
    long until = asked + Long.parseLong(left.group(1)) - 10;
    Matcher lease = LEASE.matcher(answer);
    String name = lease.find() ? unescaped(lease) : "";
    return Claim.held(Long.parseLong(generation.group(1)), unescaped(holder), name, until);
  }

  private static final String UPTIME = "/proc/uptime";
  private static final boolean HAS_UPTIME = Files.isReadable(Path.of(UPTIME));

  /** Runs on while the machine is suspended, which nanoTime() does not. */
  static long msSinceBoot() {
    if (!HAS_UPTIME) {
      return System.nanoTime() / 1_000_000;
    }
    // Files.readString() would fail in a thread that is interrupted.
    try (InputStream uptime = new FileInputStream(UPTIME)) {
      String text = new String(uptime.readAllBytes(), StandardCharsets.US_ASCII);
      return Long.parseLong(text.split(" ")[0].replace(".", "")) * 10;
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }
}
