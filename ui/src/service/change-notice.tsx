import type { ChangeEvent } from "@hearth/analysis";
import type { VNode } from "preact";

import { linkTo } from "../address/router.ts";
import { describeEvent, shortVersion, sidesOfEvent } from "../changes/events.ts";
import { Icon } from "../controls/icon.tsx";
import { typeParam, type ProfileType } from "../format/profile-types.ts";
import { useNow } from "../time/use-time-range.ts";
import type { ServiceProps } from "./use-service.ts";

/** Describes the service's most important event, with a link to the comparison that explains it. */
export function ChangeNotice({ service }: ServiceProps): VNode {
  const { data, error, isLoading, retry } = service.changes;
  const event = data?.events?.[0];
  return (
    <div aria-busy={isLoading}>
      {error && (
        <div class="change-notice" role="alert">
          <p>Changes could not be loaded: {error.message}</p>
          <button class="button" onClick={retry}>
            Try again
          </button>
        </div>
      )}
      {event && <EventNotice service={service} event={event} type={data.type} />}
    </div>
  );
}

function EventNotice({
  service,
  event,
  type,
}: ServiceProps & { readonly event: ChangeEvent; readonly type: ProfileType }): VNode {
  const { release, before, after } = event;
  const { headline, detail } = describeEvent(event, type, useNow());
  const link = linkTo("compare", {
    service: service.name,
    type: typeParam(type.id),
    ...sidesOfEvent(event, service.range),
  });
  return (
    <div class={`change-notice ${event.totalChange > 0 ? "increase" : "decrease"}`}>
      <p>
        {service.filters.length > 0 && "Whole service: "}
        <b>{headline}</b>
        {detail} ({type.formatShortLevel(before.level)} to {type.formatLevel(after.level)})
      </p>
      <a class="button" href={link}>
        <Icon name="compare" />
        <span class="cut">
          {release
            ? `Compare ${shortVersion(release.previousVersion)} with ${shortVersion(release.version)}`
            : "Compare with the time before"}
        </span>
      </a>
    </div>
  );
}
