import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;

public class Main {
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
  private static final Object MONITOR = new Object();
  private static volatile Object sink;

  public static void main(String[] args) throws InterruptedException {
    long startNanos = System.nanoTime();
    burn();
    System.out.println("burn took " + (System.nanoTime() - startNanos) / 1_000_000 + " ms");
    allocate();
    // The agent restarts its profiler for each upload, and loses a wait that is in progress at that
    // moment. We therefore wait ten times for 100 ms instead of once for a second.
    for (int i = 0; i < 10; i++) {
      Thread waiter = new Thread(Main::contend);
      synchronized (MONITOR) {
        waiter.start();
        Thread.sleep(100);
      }
      waiter.join();
    }
    // The agent uploads nothing when the JVM exits, so wait for its next regular upload.
    if (System.getenv("PYROSCOPE_SERVER_ADDRESS") != null) Thread.sleep(8000);
  }

  static void burn() {
    long endNanos = THREADS.getCurrentThreadCpuTime() + 3_000_000_000L;
    long state = 1;
    while (THREADS.getCurrentThreadCpuTime() < endNanos) {
      for (int i = 0; i < 5_000_000; i++) state = state * 31 + (state >> 7);
      sink = state;
    }
  }

  static void allocate() {
    for (int i = 0; i < 65_536; i++) sink = new byte[4096];
  }

  static void contend() {
    synchronized (MONITOR) {
      sink = null;
    }
  }
}
