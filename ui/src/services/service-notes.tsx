import { shortServiceName } from "@hearth/wording/names";
import { plural } from "@hearth/wording/numbers";
import type { VNode } from "preact";

import { onDemand } from "../controls/on-demand.tsx";
import type { ServiceInfo, ServiceRow } from "./overview.ts";
import { serviceLink } from "./service-link.ts";

const NamingAdvice = onDemand(async () => (await import("./naming-advice.tsx")).NamingAdvice);

interface NoteProps {
  readonly services: readonly ServiceInfo[];
}

/** Names the services that are missing from the table because they lack its profile type. */
export function OtherServices({
  services,
  typeName,
}: NoteProps & { readonly typeName: string }): VNode | null {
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
export function UnversionedServices({ rows }: { readonly rows: readonly ServiceRow[] }): VNode | null {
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

export function UnnamedServiceHint({ services }: NoteProps): VNode | null {
  const unnamed = services.find(({ serviceName }) => serviceName.startsWith("unknown_service"));
  return unnamed ? <NamingAdvice name={unnamed.serviceName} /> : null;
}
