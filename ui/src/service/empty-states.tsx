import { selectorOf } from "@hearth/reports/text/filters";
import { profileType, typeParam } from "@hearth/reports/text/profile-types";
import { formatDuration } from "@hearth/reports/text/times";
import { DAY_MS } from "@hearth/runtime/time-units";
import type { VNode } from "preact";

import { linkTo, linkWith, setParams, useAddress } from "../address/router.ts";
import { querier } from "../api/client.ts";
import { useConfig } from "../api/config.ts";
import { useQuery } from "../api/use-query.ts";
import { FilterError } from "../controls/filter-menu.tsx";
import { FilterMistakes } from "../controls/filter-mistakes.tsx";
import { EmptyState, Pane } from "../controls/pane.tsx";
import { RangeSuggestions } from "../controls/range-suggestions.tsx";
import { useNow } from "../time/use-time-range.ts";
import type { ServiceProps, Totals } from "./use-service.ts";

export function InvalidFilters(): VNode {
  return (
    <EmptyState title="The filters have a syntax error">
      <FilterError text={useAddress().get("q")} />
      <RemoveFilters />
    </EmptyState>
  );
}

/** Says why the selection has no profiles, and offers an action that helps. */
export function NoProfiles({ service, totals }: ServiceProps & { readonly totals: Totals }): VNode {
  if (service.filters.length > 0)
    return (
      <EmptyState title="No profiles match the filters">
        <FilterMistakes
          service={service.name}
          filters={service.filters}
          range={service.range}
          param="q"
          hasProfiles={false}
        />
        <RemoveFilters />
      </EmptyState>
    );
  if (totals.typeIds.length === 0) return <SilentService service={service} />;
  return (
    <EmptyState title={`No “${totals.type.name}” profiles from ${service.name}`}>
      <p>In this time range, the service sent these types:</p>
      {totals.typeIds.map((id) => (
        <a key={id} class="button" href={linkWith({ type: typeParam(id) })}>
          {profileType(id).name}
        </a>
      ))}
    </EmptyState>
  );
}

function RemoveFilters(): VNode {
  return (
    <button class="button" onClick={() => setParams({ q: "" })}>
      Remove the filters
    </button>
  );
}

/** Says whether a service without profiles in the time range has sent any recently. */
function SilentService({ service: { name } }: ServiceProps): VNode {
  const end = useNow();
  const lengthMs = Math.min(DAY_MS, useConfig().maxQueryLengthMs || DAY_MS);
  const request = { matchers: [selectorOf(name)], labelNames: ["service_name"], start: end - lengthMs, end };
  const recent = useQuery(["recent series", request], (signal) => querier("series", request, signal));
  return (
    <Pane class="fill" query={recent}>
      {({ labelsSet }) => (
        <EmptyState title={`No profiles from ${name} in this time range`}>
          <p>
            The service has sent {labelsSet ? "profiles" : "nothing"} in the last {formatDuration(lengthMs)}.{" "}
            <a class="link" href={linkTo("status")}>
              See what the server has received
            </a>
            .
          </p>
          {labelsSet ? (
            <RangeSuggestions />
          ) : (
            <a class="button" href={linkTo("services")}>
              Show all services
            </a>
          )}
        </EmptyState>
      )}
    </Pane>
  );
}
