import { profileType, typeParam } from "@hearth/reports/text/profile-types";
import type { VNode } from "preact";

import { linkWith, setParams, useAddress } from "../address/router.ts";
import { FilterError } from "../controls/filter-menu.tsx";
import { EmptyState } from "../controls/pane.tsx";
import { SilentService } from "./silent-service.tsx";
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
