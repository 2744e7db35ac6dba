import type { VNode } from "preact";

export function NamingAdvice({ name }: { readonly name: string }): VNode {
  return (
    <p class="services-note">
      Some profiles arrive without a service name, and are stored under names such as <code>{name}</code>. All
      programs that run in one interpreter then form one service. To name them, set{" "}
      <code>OTEL_SERVICE_NAME</code> for the profiled process, or set the resource attribute{" "}
      <code>service.name</code>. On Kubernetes, use the chart’s <code>ebpf.enabled</code>, or add the{" "}
      <code>k8sattributes</code> processor to your own Collector. For the Java agent in OTLP mode, append{" "}
      <code>?name=my-service</code> to its server address. Other senders set the <code>service_name</code>{" "}
      label.
    </p>
  );
}
