import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;

public class Main {
  private static final long TICK_MS = 500;
  private static final int OBJECT_BYTES = 128;
  private static final int HEADER_BYTES = 16;
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
  private static final List<byte[]> LEAK = new ArrayList<>(1 << 22);
  private static final AtomicLong WAIT_NANOS = new AtomicLong();
  private static final boolean COUNTS_WAITING =
      "wall".equals(System.getenv("PYROSCOPE_PROFILER_EVENT"))
          || "JFR".equals(System.getenv("PYROSCOPE_PROFILER_TYPE"));
  private static final Map<String, Long> QUEUED_NANOS = new HashMap<>();
  // Every new thread would reseed the random numbers of the JVM's allocation sampler.
  private static final ExecutorService WAITERS = Executors.newFixedThreadPool(2);
  private static volatile long sink;

  public static void main(String[] args) throws Exception {
    long startMs = System.currentTimeMillis();
    long endMs = startMs + 1000 * Long.parseLong(System.getenv("RUN_SECONDS"));
    long lastMs = startMs;
    long wallNanos = 0;
    long workNanos = 0;
    ProcessHandle self = ProcessHandle.current();
    for (long tick = 1; lastMs < endMs; tick++) {
      long workStartNanos = System.nanoTime();
      burn();
      for (int i = 0; i < 8192; i++) LEAK.add(new byte[OBJECT_BYTES - HEADER_BYTES]);
      contend();
      workNanos += System.nanoTime() - workStartNanos;
      // No thread is idle while it works or waits for a lock, and two of them wait equally long.
      long busyNanos = workNanos + 2 * WAIT_NANOS.get();
      long nowMs = System.currentTimeMillis();
      // Wall time passes in every thread, including those of the JVM.
      wallNanos += (nowMs - lastMs) * 1_000_000 * new File("/proc/self/task").list().length;
      lastMs = nowMs;
      long cpuNanos = self.info().totalCpuDuration().get().toNanos();
      long runnableNanos = cpuNanos + (COUNTS_WAITING ? queuedNanos() : 0);
      long bytes = (long) LEAK.size() * OBJECT_BYTES;
      System.out.println(
          "{\"pid\":" + self.pid() + ",\"unixMs\":" + nowMs + ",\"wallNanos\":" + wallNanos
              + ",\"busyNanos\":" + busyNanos
              + ",\"cpuNanos\":" + cpuNanos + ",\"runnableNanos\":" + runnableNanos
              + ",\"allocatedObjects\":" + LEAK.size() + ",\"allocatedBytes\":" + bytes
              + ",\"waits\":" + tick + ",\"waitNanos\":" + WAIT_NANOS + "}");
      Thread.sleep(Math.max(0, startMs + tick * TICK_MS - nowMs));
    }
    WAITERS.shutdown();
  }

  /** Returns how long all threads have waited for a core, including the compiler's. */
  static long queuedNanos() {
    for (String thread : new File("/proc/self/task").list()) {
      try {
        String schedule = Files.readString(Path.of("/proc/self/task", thread, "schedstat"));
        QUEUED_NANOS.put(thread, Long.parseLong(schedule.split(" ")[1]));
      } catch (IOException ended) {
        // The thread has just ended, and keeps its last reading.
      }
    }
    return QUEUED_NANOS.values().stream().mapToLong(Long::longValue).sum();
  }

  static void burn() {
    long endNanos = THREADS.getCurrentThreadCpuTime() + TICK_MS / 10 * 1_000_000;
    while (THREADS.getCurrentThreadCpuTime() < endNanos) {
      for (int i = 0; i < 100_000; i++) sink++;
    }
  }

  /** Lets one thread wait for a monitor, and another just as long for a lock. */
  static void contend() throws InterruptedException {
    ReentrantLock lock = new ReentrantLock();
    lock.lock();
    synchronized (lock) {
      WAITERS.execute(lock::lock);
      WAITERS.execute(() -> enter(lock));
      Thread.sleep(TICK_MS / 4);
    }
    lock.unlock();
  }

  static void enter(Object monitor) {
    long startNanos = System.nanoTime();
    synchronized (monitor) {
      WAIT_NANOS.addAndGet(System.nanoTime() - startNanos);
    }
  }
}
