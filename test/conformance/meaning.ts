import { diffRows, flameRows } from "./flame-rows.ts";
import type { GoldenResponse, Step } from "./golden-case.ts";
import { dotRows, treeRows } from "./graph-rows.ts";
import { pprofMeaning, type PprofJson } from "./pprof-rows.ts";

/**
 * Normalizes a response so that equivalent responses produce identical JSON. An error is reduced to
 * its HTTP status and Connect code. A successful response is stripped of irrelevant differences in
 * ordering and numbering.
 */
export function meaningOf(step: Step, response: GoldenResponse): unknown {
  const { status, contentType, body } = response;
  if (status >= 400) return { status, code: (body as ErrorBody | null)?.code };
  const kind = step.as ?? kindByMethod.get(step.rpc?.split("/").at(-1) ?? "") ?? "json";
  if (kind === "status") return { status };
  const meaning = meanings[kind];
  if (meaning === undefined) throw new Error(`unknown kind of response: kind=${kind}`);
  return { status, contentType, body: plain(meaning(body)) };
}

interface ErrorBody {
  readonly code?: string;
}

const kindByMethod = new Map([
  ["ProfileTypes", "types"],
  ["LabelNames", "labels"],
  ["LabelValues", "labels"],
  ["Series", "sets"],
  ["SelectSeries", "series"],
  ["SelectMergeStacktraces", "flame"],
  ["SelectMergeSpanProfile", "flame"],
  ["GetFeatureFlags", "flags"],
  ["Diff", "diff"],
  ["SelectMergeProfile", "pprof"],
]);

const meanings: Readonly<Record<string, (body: unknown) => unknown>> = {
  json: (body) => body,
  labels: (body) => sortList(body, "names"),
  types: (body) => sortList(body, "profileTypes"),
  sets: (body) => sortList(body, "labelsSet", sortLabels),
  series: (body) => sortList(body, "series", sortLabels),
  flame: (body) => withFlameGraph(body as FlameGraphBody, flameRows),
  diff: (body) => withFlameGraph(body as FlameGraphBody, diffRows),
  pprof: (body) => pprofMeaning(body as PprofJson),
  render: (body) => renderMeaning(body as RenderBody),
  tree: (body) => treeRows((body as { tree?: string }).tree ?? ""),
  dot: (body) => dotRows(Object.values(body ?? {}).join("")),
  wrapped: (body) => pprofMeaning((body as { pprof?: { profile?: PprofJson } }).pprof?.profile ?? {}),
  exemplars: (body) => sortList(without(["profileId"], body), "series", sortExemplars),
  adhoc: (body) => adHocMeaning(without(["id", "uploadedAt"], body) as { flamebearerProfile?: string }),
  flags: (body) => without(["description", "documentationUrl"], body),
};

/** Removes the given fields at every depth. */
function without(fields: readonly string[], body: unknown): unknown {
  return JSON.parse(
    JSON.stringify(body, (key, value: unknown) => (fields.includes(key) ? undefined : value)),
  );
}

function sortExemplars(series: unknown): unknown {
  const { points, slots } = series as { points?: unknown[]; slots?: unknown[] };
  const sort = (item: unknown): unknown => sortList(item, "exemplars", sortLabels);
  return { ...(sortLabels(series) as object), points: points?.map(sort), slots: slots?.map(sort) };
}

function adHocMeaning({ flamebearerProfile, ...rest }: { flamebearerProfile?: string }): unknown {
  return {
    ...rest,
    graph: flamebearerProfile && renderMeaning(JSON.parse(flamebearerProfile) as RenderBody),
  };
}

interface FlameGraphBody {
  readonly flamegraph?: {
    readonly names?: readonly string[];
    readonly levels?: readonly { readonly values?: readonly (string | number)[] }[];
  };
}

function withFlameGraph(body: FlameGraphBody, rowsOf: typeof flameRows): unknown {
  if (body.flamegraph === undefined) return body;
  const { names = [], levels = [], ...numbers } = body.flamegraph;
  const rows = rowsOf(
    names,
    levels.map(({ values = [] }) => values.map(Number)),
  );
  return { ...body, flamegraph: { ...numbers, rows } };
}

interface RenderBody {
  readonly metadata?: { readonly format?: string };
  readonly flamebearer?: {
    readonly names: readonly string[];
    readonly levels: readonly (readonly number[])[];
    readonly numTicks: number;
    readonly maxSelf: number;
  };
}

function renderMeaning(body: RenderBody): unknown {
  if (body.flamebearer === undefined) return body;
  const { names, levels, numTicks, maxSelf } = body.flamebearer;
  const rowsOf = body.metadata?.format === "double" ? diffRows : flameRows;
  return { ...body, flamebearer: { numTicks, maxSelf, rows: rowsOf(names, levels) } };
}

/** Returns a copy of `body` with the list in `field` sorted. A missing list is treated as empty. */
function sortList(
  body: unknown,
  field: string,
  mapItem: (item: unknown) => unknown = (item) => item,
): unknown {
  const list = (body as Record<string, unknown[] | undefined> | null)?.[field] ?? [];
  return { ...(body as object | null), [field]: list.map(mapItem).sort(byText) };
}

function sortLabels(item: unknown): unknown {
  return sortList(item, "labels");
}

function byText(a: unknown, b: unknown): number {
  const [left, right] = [JSON.stringify(plain(a)), JSON.stringify(plain(b))];
  return left < right ? -1 : Number(left > right);
}

/** Returns a deep copy of a value, with object keys sorted and undefined properties removed. */
function plain(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).filter(([, item]) => item !== undefined);
  const sorted = entries.sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(sorted.map(([key, item]) => [key, plain(item)]));
}
