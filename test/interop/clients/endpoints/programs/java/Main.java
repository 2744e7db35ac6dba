import io.pyroscope.labels.v2.LabelsSet;
import io.pyroscope.labels.v2.ScopedContext;
import java.lang.management.ManagementFactory;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.util.concurrent.Executors;

/** Handles one request, which computes and waits in several ways for a second each. */
public class Main {
  public static void main(String[] args) throws Exception {
    String route = "/export";
    try (var labels = new ScopedContext(new LabelsSet("endpoint", route))) {
      handleRequest();
    }
    // The agent uploads nothing when the JVM exits.
    Thread.sleep(15_000);
  }

  static void handleRequest() throws Exception {
    burn();
    sleep();
    readSocket();
    var pool = Executors.newSingleThreadExecutor();
    pool.submit(Main::inPool).get();
    pool.shutdown();
  }

  static void burn() {
    var threads = ManagementFactory.getThreadMXBean();
    long end = threads.getCurrentThreadCpuTime() + 1_000_000_000;
    while (threads.getCurrentThreadCpuTime() < end) {}
  }

  static void inPool() {
    burn();
  }

  static void sleep() throws Exception {
    Thread.sleep(1000);
  }

  static void readSocket() throws Exception {
    try (var socket = new ServerSocket(0)) {
      socket.setSoTimeout(1000);
      socket.accept();
    } catch (SocketTimeoutException expected) {
      // Nobody connects.
    }
  }
}
