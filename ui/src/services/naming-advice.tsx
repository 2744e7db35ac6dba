import type { VNode } from "preact";

export function NamingAdvice({ name }: { readonly name: string }): VNode {
  return (
    <p class="services-note">
      Some profiles arrive without a service name and appear as <code>{name}</code>. To name them, set{" "}
      <code>OTEL_SERVICE_NAME</code> for the profiled process, or set the resource attribute{" "}
      <code>service.name</code>. On Kubernetes, add the <code>k8sattributes</code> processor to your
      OpenTelemetry Collector. For the Java agent in OTLP mode, append <code>?name=my-service</code> to its
      server address. Other senders set the <code>service_name</code> label.
    </p>
  );
}
