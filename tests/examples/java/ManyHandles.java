import static dev.tenure.TenureControl.NO_LIMIT;

import dev.tenure.Handle;
import dev.tenure.NotHeld;
import dev.tenure.Tenure;
import dev.tenure.TenureControl;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;

/** Holds as many locks and terms as its argument says, and never closes them. */
public class ManyHandles {
  private static volatile boolean isBusy;

  public static void main(String[] arguments) throws Exception {
    var control = new TenureControl("");
    var handles = new ArrayList<Handle>();
    for (int i = 0; i < Integer.parseInt(arguments[0]); i++) {
      // With holdAtMost, a lock that is not polled lapses after one lease duration.
      handles.add(control.lock("key-" + i, NO_LIMIT, Duration.ZERO, Duration.ofMillis(1)));
      handles.add(Tenure.held("job"));
    }
    var lock = Tenure.lock("watched");
    lock.ended().thenRun(() -> IO.println("ended, virtual=" + Thread.currentThread().isVirtual()));
    IO.println("ready");
    for (var input = new Scanner(System.in); input.hasNextLine(); ) {
      String command = input.nextLine();
      switch (command) {
        case "threads" -> IO.println(ManagementFactory.getThreadMXBean().getThreadCount());
        case "held" -> IO.println(handles.stream().filter(ManyHandles::isHeld).count());
        case "busy" -> occupyEveryCarrier();
        case "idle" -> isBusy = false;
        default -> {
          return;
        }
      }
    }
  }

  private static boolean isHeld(Handle handle) {
    try {
      return handle.generation() > 0;
    } catch (NotHeld lost) {
      return false;
    }
  }

  private static void occupyEveryCarrier() throws InterruptedException {
    isBusy = true;
    var running = new CountDownLatch(Integer.getInteger("jdk.virtualThreadScheduler.parallelism"));
    for (long i = running.getCount(); i > 0; i--) {
      Thread.startVirtualThread(() -> {
        running.countDown();
        while (isBusy) {
          Thread.onSpinWait();
        }
      });
    }
    running.await();
    IO.println("busy");
  }
}
