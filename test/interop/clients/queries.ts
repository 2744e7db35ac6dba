import { flameRows } from "../../conformance/flame-rows.ts";
import type { Expectation } from "./expectation.ts";

/** The server, the service and the time range to query. */
export interface Scope {
  readonly url: string;
  readonly token: string;
  readonly service: string;
  readonly startUnixMs: number;
  readonly endUnixMs: number;
}

interface FlameGraphResponse {
  readonly flamegraph?: { names?: string[]; levels?: { values: string[] }[] };
}

interface SeriesResponse {
  readonly labelsSet?: { labels: { name: string; value: string }[] }[];
}

export async function fetchFlameRows(
  scope: Scope,
  expectation: Pick<Expectation, "profileType" | "labels">,
  signal: AbortSignal,
): Promise<string[]> {
  const request = {
    profileTypeID: expectation.profileType,
    labelSelector: selectorOf({ service_name: scope.service, ...expectation.labels }),
  };
  const { flamegraph } = (await query(
    scope,
    "querier.v1.QuerierService/SelectMergeStacktraces",
    request,
    signal,
  )) as FlameGraphResponse;
  return flameRows(
    flamegraph?.names ?? [],
    flamegraph?.levels?.map(({ values }) => values.map(Number)) ?? [],
  );
}

/** Lists the series of the service, to show under which types and labels its profiles ended up. */
export async function fetchSeries(scope: Scope, signal: AbortSignal): Promise<string[]> {
  const request = { matchers: [selectorOf({ service_name: scope.service })] };
  const { labelsSet = [] } = (await query(
    scope,
    "querier.v1.QuerierService/Series",
    request,
    signal,
  )) as SeriesResponse;
  return labelsSet.map(({ labels }) =>
    labels
      .filter(({ name }) => name === "__profile_type__" || !name.startsWith("__"))
      .map(({ name, value }) => `${name}=${value}`)
      .join(" "),
  );
}

function selectorOf(labels: Readonly<Record<string, string>>): string {
  const matchers = Object.entries(labels).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
  return `{${matchers.join(",")}}`;
}

export async function query(
  scope: Scope,
  method: string,
  request: object,
  signal: AbortSignal,
): Promise<unknown> {
  const response = await fetch(`${scope.url}/${method}`, {
    method: "POST",
    headers: { "content-type": "application/json", authorization: `Bearer ${scope.token}` },
    body: JSON.stringify({ ...request, start: scope.startUnixMs, end: scope.endUnixMs }),
    signal,
  });
  if (!response.ok) throw new Error(`${method} returned ${response.status}: ${await response.text()}`);
  return await response.json();
}
