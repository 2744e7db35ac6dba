import { escapeHtml } from "./escape-html.ts";

/** Explains how to name a service if any of the names is a placeholder. Otherwise returns "". */
export function serviceNameHint(serviceNames: readonly string[]): string {
  const unnamed = serviceNames.find((name) => name.startsWith("unknown_service"));
  if (unnamed === undefined) return "";
  return `<p>Some profiles arrive without a service name and appear as <code>${escapeHtml(unnamed)}</code>.
To name them, set <code>OTEL_SERVICE_NAME</code> for the profiled process, or set the resource attribute <code>service.name</code>.
On Kubernetes, add the <code>k8sattributes</code> processor to the profiles pipeline of your OpenTelemetry Collector.
For the Java agent in OTLP mode, append <code>?name=my-service</code> to its server address.
Senders that do not use OpenTelemetry set the label <code>service_name</code>.</p>`;
}
