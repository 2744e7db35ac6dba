import static com.github.tomakehurst.wiremock.client.WireMock.*;

import com.github.tomakehurst.wiremock.WireMockServer;
import com.github.tomakehurst.wiremock.core.WireMockConfiguration;
import com.github.tomakehurst.wiremock.extension.Parameters;
import com.github.tomakehurst.wiremock.extension.ServeEventListener;
import com.github.tomakehurst.wiremock.stubbing.ServeEvent;
import io.pyroscope.labels.v2.LabelsSet;
import io.pyroscope.labels.v2.ScopedContext;
import java.util.List;

/** Starts WireMock with the stubs of a shop. With an argument, it also labels the endpoints. */
public class Serve {
  public static void main(String[] args) {
    var options =
        WireMockConfiguration.options()
            .bindAddress("127.0.0.1")
            .port(Integer.parseInt(System.getenv("PORT")))
            .maxRequestJournalEntries(100);
    if (args.length > 0) options.extensions(new EndpointLabel());
    var server = new WireMockServer(options);
    for (String resource : List.of("orders", "customers", "payments")) {
      for (int id = 0; id < 100; id++) {
        server.stubFor(get("/" + resource + "/" + id).willReturn(okJson("{\"id\":" + id + "}")));
      }
    }
    server.stubFor(get("/payments/pending").willReturn(okJson("[]").withFixedDelay(800)));
    server.start();
  }

  static class EndpointLabel implements ServeEventListener {
    final ThreadLocal<ScopedContext> context = new ThreadLocal<>();

    public String getName() {
      return "endpoint-label";
    }

    public void beforeMatch(ServeEvent event, Parameters parameters) {
      String endpoint = "/" + event.getRequest().getUrl().split("/")[1];
      context.set(new ScopedContext(new LabelsSet("endpoint", endpoint)));
    }

    public void afterComplete(ServeEvent event, Parameters parameters) {
      context.get().close();
    }
  }
}
