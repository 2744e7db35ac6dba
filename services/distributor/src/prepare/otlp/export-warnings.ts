import { shorten } from "@hearth/errors";
import { isUnknownService } from "@hearth/formats/otlp";

/**
 * Returns advice for the sender of an OTLP export that was stored under the given service names.
 *
 * We warn only about an export with a single service. A profiler that covers a whole machine always
 * sees unnamed processes, which must not share one name, and a warning about those would make the
 * OpenTelemetry Collector log it every few seconds.
 */
export function exportWarnings(serviceNames: readonly string[]): readonly string[] {
  const [first, ...others] = serviceNames;
  if (first === undefined || others.length > 0 || !isUnknownService(first)) return [];
  return [
    `the export has no service name, so its profiles are stored as ${shorten(first)}; ` +
      "set the resource attribute service.name (OTEL_SERVICE_NAME in SDKs, the k8sattributes or resource " +
      "processor in a Collector), or add ?name=my-service to the URL (PYROSCOPE_SERVER_ADDRESS in the Java agent)",
  ];
}
