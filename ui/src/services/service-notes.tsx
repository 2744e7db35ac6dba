import type { OutlierReport } from "@hearth/findings";
import { shortServiceName } from "@hearth/reports/text/names";
import { plural } from "@hearth/reports/text/numbers";
import { describeComparedTime } from "@hearth/reports/text/outliers";
import type { VNode } from "preact";

import type { Query } from "../api/use-query.ts";
import { useNow } from "../time/use-time-range.ts";
import type { LoadedOverview } from "./fetch-overview.ts";
import { NamingAdvice } from "./naming-advice.tsx";
import type { ServiceInfo, ServiceRow } from "./overview.ts";
import { ReplacedEbpf } from "./replaced-ebpf.tsx";
import { serviceLink } from "./service-link.ts";

interface NotesProps {
  readonly overview: LoadedOverview;
  /** The rows on screen, and the matching services that have none. */
  readonly rows: readonly ServiceRow[];
  readonly others: readonly ServiceInfo[];
  readonly outliers: Query<OutlierReport>;
}

/** The footnotes of the table: services that it omits, and missing labels. */
export function ServiceNotes({
  overview: { type, replacedEbpf },
  rows,
  others,
  outliers,
}: NotesProps): VNode {
  const nowMs = useNow();
  const comparedFromMs = outliers.data?.comparedFromMs ?? 0;
  const unnamed = [...rows, ...others].find(({ serviceName }) => serviceName.startsWith("unknown_service"));
  return (
    <>
      <OtherServices services={others} typeName={type.name} />
      {replacedEbpf.length > 0 && <ReplacedEbpf replaced={replacedEbpf} />}
      {comparedFromMs > 0 && <p class="services-note">{describeComparedTime(comparedFromMs, nowMs)}</p>}
      {outliers.error && <p class="services-note">Instances could not be compared with their peers.</p>}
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
