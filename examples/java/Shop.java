import io.pyroscope.http.Format;
import io.pyroscope.javaagent.PyroscopeAgent;
import io.pyroscope.javaagent.config.Config;
import io.pyroscope.labels.v2.LabelsSet;
import io.pyroscope.labels.v2.Pyroscope;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** This tiny shop sends its profiles to Hearth. Every version after 1.0.0 has a performance bug. */
public class Shop {
  record Product(String name, int cents) {}

  static final String VERSION = env("APP_VERSION", "1.0.0");
  static final Duration UPLOAD_INTERVAL = Duration.ofSeconds(5);

  static final List<Product> CATALOG =
      IntStream.range(0, 50_000)
          .mapToObj(i -> new Product("product-" + i, i * 7919 % 10_000))
          .toList();
  static final Map<String, Integer> PRICES =
      CATALOG.stream().collect(Collectors.toMap(Product::name, Product::cents));

  public static void main(String[] args) throws InterruptedException {
    PyroscopeAgent.start(
        new Config.Builder()
            .setApplicationName("shop-java")
            .setServerAddress(env("PYROSCOPE_SERVER_ADDRESS", "http://localhost:4040"))
            // A server with authentication needs a token as the password, and any user name.
            .setBasicAuthUser(env("PYROSCOPE_BASIC_AUTH_USER", ""))
            .setBasicAuthPassword(env("PYROSCOPE_BASIC_AUTH_PASSWORD", ""))
            // Hearth recognizes releases by this label.
            .setLabels(Map.of("version", VERSION))
            // Only this format can carry allocations, and labels that change at run time.
            .setFormat(Format.JFR)
            .setProfilingAlloc("512k")
            .setUploadInterval(UPLOAD_INTERVAL)
            .build());

    int orderCount = Integer.parseInt(env("ORDERS", "1000"));
    long startMs = cpuTimeMs();
    for (int order = 0; order < orderCount; order++) {
      // This label applies only to the samples that are taken during the call.
      LabelsSet labels = new LabelsSet("channel", order % 2 == 0 ? "web" : "app");
      Pyroscope.LabelsWrapper.run(labels, Shop::handleOrder);
      Thread.sleep(50);
    }
    System.out.printf("%d orders used %d ms of CPU time%n", orderCount, cpuTimeMs() - startMs);

    // The agent uploads nothing when the JVM exits, so wait for its next regular upload.
    Thread.sleep(UPLOAD_INTERVAL.multipliedBy(2).toMillis());
  }

  static void handleOrder() {
    List<Product> cart = CATALOG.subList(CATALOG.size() - 100, CATALOG.size());
    recommend(priceCart(cart) / cart.size());
  }

  static int priceCart(List<Product> cart) {
    int total = 0;
    for (Product item : cart) {
      total += VERSION.equals("1.0.0") ? PRICES.get(item.name()) : scanForPrice(item.name());
    }
    return total;
  }

  /** This is the bug: it searches the whole catalog instead of using the map. */
  static int scanForPrice(String name) {
    return CATALOG.stream().filter(p -> p.name().equals(name)).findFirst().orElseThrow().cents();
  }

  /** Returns the products whose prices are closest to the given one. */
  static List<Product> recommend(int cents) {
    Comparator<Product> byDistance = Comparator.comparingInt(p -> Math.abs(p.cents() - cents));
    return CATALOG.stream().sorted(byDistance).limit(5).toList();
  }

  /** Lets you compare the flame graph with what the operating system has counted. */
  static long cpuTimeMs() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() / 1_000_000;
  }

  static String env(String name, String fallback) {
    return System.getenv().getOrDefault(name, fallback);
  }
}
