import { EBPF_FILTER, OMITTED_EBPF } from "@hearth/reports/text/ebpf";
import { shortServiceName } from "@hearth/reports/text/names";
import { plural } from "@hearth/reports/text/numbers";
import type { VNode } from "preact";

import { linkTo } from "../address/router.ts";
import type { LoadedOverview, Overview, ServiceInfo, ServiceRow } from "./overview.ts";
import { serviceLink } from "./service-rows.ts";

const MAX_NAMED = 20;

interface NotesProps {
  readonly overview: LoadedOverview;
  /** The rows on screen. `others` are the matching services that lack the table's profile type. */
  readonly rows: readonly ServiceRow[];
  readonly others: readonly ServiceInfo[];
}

/** The footnotes of the table: services that it omits, and missing labels. */
export function ServiceNotes({ overview: { type, replacedEbpf }, rows, others }: NotesProps): VNode {
  const unnamed = [...rows, ...others].find(({ serviceName }) => serviceName.startsWith("unknown_service"));
  return (
    <>
      <OtherServices services={others} typeName={type.name} />
      {replacedEbpf.length > 0 && <ReplacedEbpf replaced={replacedEbpf} />}
      <UnversionedServices rows={rows} />
      {unnamed && <NamingAdvice name={unnamed.serviceName} />}
    </>
  );
}

/** Names the services that are missing from the table because they lack its profile type. */
function OtherServices({
  services,
  typeName,
}: {
  readonly services: readonly ServiceInfo[];
  readonly typeName: string;
}): VNode | null {
  if (services.length === 0) return null;
  return (
    <p class="services-note">
      No “{typeName}” profiles from{" "}
      {services.map((service, index) => (
        <>
          {index > 0 && ", "}
          <a class="link" href={serviceLink(service)}>
            {service.serviceName}
          </a>
        </>
      ))}
      .
    </p>
  );
}

/** Points to the hint on a service's page, which shows the setting for its language. */
function UnversionedServices({ rows }: { readonly rows: readonly ServiceRow[] }): VNode | null {
  const [first, ...rest] = rows.filter(({ versionLabel, level }) => versionLabel === "" && level > 0);
  if (!first) return null;
  return (
    <p class="services-note">
      {shortServiceName(first.serviceName)}{" "}
      {rest.length > 0 ? `and ${plural(rest.length, "other service")} have` : "has"} no version label, so
      Hearth cannot name a slow release.{" "}
      <a class="link" href={serviceLink(first)}>
        See how to set one
      </a>
      .
    </p>
  );
}

/** Links to the eBPF profiles that the list omits because another profiler covers the program. */
function ReplacedEbpf({ replaced }: { readonly replaced: Overview["replacedEbpf"] }): VNode {
  return (
    <p class="services-note">
      {OMITTED_EBPF} See those of{" "}
      {replaced.slice(0, MAX_NAMED).map(({ serviceName, preferredService }, index) => (
        <>
          {index > 0 && ", "}
          <a class="link" href={linkTo("service", { service: serviceName, q: EBPF_FILTER })}>
            {serviceName}
          </a>
          {preferredService !== serviceName && ` (listed as ${preferredService})`}
        </>
      ))}
      {replaced.length > MAX_NAMED && ` and ${replaced.length - MAX_NAMED} more`}.
    </p>
  );
}

function NamingAdvice({ name }: { readonly name: string }): VNode {
  return (
    <p class="services-note">
      Some profiles arrive without a service name, and are stored under names such as <code>{name}</code>. All
      programs that run in one interpreter then form one service. To name them, set{" "}
      <code>OTEL_SERVICE_NAME</code> for the profiled process, or set the resource attribute{" "}
      <code>service.name</code>. On Kubernetes, use the chart’s <code>ebpf.enabled</code>, or add the{" "}
      <code>k8s_attributes</code> processor to your own Collector. For the Java agent in OTLP mode, append{" "}
      <code>?name=my-service</code> to its server address. Other senders set the <code>service_name</code>{" "}
      label.
    </p>
  );
}
