import { shorten } from "@hearth/errors";
import { isUnknownService } from "@hearth/formats/otlp";

/**
 * Returns advice for the sender of an export that was stored under the given service names.
 *
 * We warn only if none of the services has a name. A profiler that covers a whole machine always
 * sees some unnamed processes, so warning about those would make the OpenTelemetry Collector log a
 * warning every few seconds.
 */
export function exportWarnings(serviceNames: readonly string[]): readonly string[] {
  const [first] = serviceNames;
  if (first === undefined || !serviceNames.every((name) => isUnknownService(name))) return [];
  const others = serviceNames.length > 1 ? " and similar names" : "";
  return [
    `the export has no service name, so its profiles are stored as ${shorten(first)}${others}; ` +
      "set the resource attribute service.name (OTEL_SERVICE_NAME in SDKs, the k8sattributes or resource " +
      "processor in a Collector), or add ?name=my-service to the URL (PYROSCOPE_SERVER_ADDRESS in the Java agent)",
  ];
}
