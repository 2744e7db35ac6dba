import { VERSION_LABELS } from "@hearth/labels/identity";
import { compareNames } from "@hearth/reports/text/names";
import { plural } from "@hearth/reports/text/numbers";
import { disjointTypeIds, typeParam } from "@hearth/reports/text/profile-types";
import type { TimeRange } from "@hearth/reports/text/time-range";
import { shortVersion } from "@hearth/reports/text/verdicts";
import type { VNode } from "preact";

import { linkWith, useAddress } from "../address/router.ts";
import { fetchLabelSets } from "../api/client.ts";
import { useQuery } from "../api/use-query.ts";
import { onDemand } from "../controls/on-demand.tsx";
import { EmptyState, Pane } from "../controls/pane.tsx";
import { SearchField } from "../controls/search-field.tsx";
import { useTimeRange } from "../time/use-time-range.ts";
import { timePairs } from "./pairs.ts";
import { useEarliestMs } from "./use-sides.ts";

const RangeSuggestions = onDemand(
  async () => (await import("../controls/range-suggestions.tsx")).RangeSuggestions,
);

interface Candidate {
  readonly service: string;
  /** The `type` parameter for the service's main profile type. */
  readonly type: string;
  readonly versions: readonly string[];
}

/** The Compare view without a service: one row of ready-made comparisons per service. */
export function PairList(): VNode {
  const range = useTimeRange();
  const search = useAddress().get("find").toLowerCase();
  const query = useQuery(["candidates", range], (signal) => fetchCandidates(range, signal));
  return (
    <div class="page pair-list">
      <div class="page-head">
        <div class="grow">
          <h1>Compare</h1>
          <p>Two releases, two periods, or any two selections of a service</p>
        </div>
        <SearchField label="Filter services" />
      </div>
      <Pane query={query}>
        {(all) => <PairTable rows={all.filter(({ service }) => service.toLowerCase().includes(search))} />}
      </Pane>
    </div>
  );
}

function PairTable({ rows }: { readonly rows: readonly Candidate[] }): VNode {
  const periods = timePairs({ filters: [], range: useTimeRange() }, useEarliestMs())[0]!;
  if (rows.length === 0)
    return (
      <EmptyState title="No services to compare">
        <RangeSuggestions />
      </EmptyState>
    );
  return (
    <table>
      <thead>
        <tr>
          <th>Service</th>
          <th>Releases</th>
          <th>Periods</th>
        </tr>
      </thead>
      <tbody>
        {rows.map(({ service, type, versions }) => (
          <tr key={service}>
            <th scope="row">{service}</th>
            <td>
              {versions.length > 1 ? (
                <a class="link" href={linkWith({ service, type, find: "" })}>
                  {versions.length === 2
                    ? versions.join(" with ")
                    : `The last two of ${plural(versions.length, "release")}`}
                </a>
              ) : (
                <span class="quiet">{versions[0] ? `Only ${versions[0]}` : "No version label"}</span>
              )}
            </td>
            <td>
              <a class="link" href={linkWith({ service, type, find: "", ...periods.params })}>
                {periods.label}
              </a>
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

async function fetchCandidates(range: TimeRange, signal: AbortSignal): Promise<Candidate[]> {
  const sets = await fetchLabelSets(["service_name", "__profile_type__", ...VERSION_LABELS], range, signal);
  return Array.from(
    Map.groupBy(sets, (set) => set["service_name"] ?? ""),
    ([service, own]) => {
      const valuesOf = (name: string): string[] => [...new Set(own.flatMap((set) => set[name] ?? []))];
      const choices = VERSION_LABELS.map(valuesOf);
      const versions = choices.find(({ length }) => length > 1) ?? choices.flat().slice(0, 1);
      return {
        service,
        type: typeParam(disjointTypeIds(valuesOf("__profile_type__"))[0] ?? ""),
        versions: versions.map(shortVersion).sort(compareNames),
      };
    },
  ).sort((x, y) => y.versions.length - x.versions.length || compareNames(x.service, y.service));
}
