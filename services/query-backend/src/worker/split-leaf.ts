/*
 * The copies of a profile from retried pushes belong to the same tenant and service, so different
 * services of a leaf (one backend's share of a query) can be read by different threads. We hash
 * services into a few groups, because a block may hold thousands of services and this code runs on
 * the main thread.
 */
import { crc32 } from "node:zlib";
import { create } from "@bufbuild/protobuf";
import type { BlockMeta } from "@hearth/proto/hearth/block/v1";
import {
  Encoding,
  type InvokeRequest,
  type InvokeResponse,
  InvokeResponseSchema,
  type Query,
} from "@hearth/proto/hearth/query/v1";
import type { Work } from "./thread-loads.ts";
import { joinSymbolizationUsage } from "../symbols/symbolization-usage.ts";

const GROUP_COUNT = 64;
/** The cost of opening a dataset, as a number of bytes that could be decoded in the same time. */
const DATASET_COST_BYTES = 8 * 2 ** 10;
/** Roughly the share of a dataset's cost that falls on its series and rows. */
const ROWS_SHARE = 1 / 16;

/** The datasets of a leaf that belong to some groups of services. */
export interface LeafWork extends Work {
  readonly groups: readonly number[];
}

/** The share of a leaf that one thread reads. */
export interface ThreadShare {
  readonly request: InvokeRequest;
  /** For each block of the share, the positions that it and its datasets have in the leaf. */
  readonly origins: readonly { readonly block: number; readonly datasets: readonly number[] }[];
}

/** Returns the pieces of a leaf that different threads may read. There is at least one. */
export function worksOf({ blocks, queries }: InvokeRequest): LeafWork[] {
  const kind = queries.some(readsStacks) ? "stacks" : "rows";
  const byGroup = new Map<number, Work["data"][number][]>();
  for (const block of blocks) {
    for (const [group, data] of groupsOf(block).data) {
      const known = byGroup.get(group);
      if (known) known.push(data[kind]);
      else byGroup.set(group, [data[kind]]);
    }
  }
  if (byGroup.size > 1 && queries.length === 1 && queries.every(maySplit))
    return Array.from(byGroup, ([group, data]) => ({ groups: [group], data }));
  return [{ groups: [...byGroup.keys()], data: [...byGroup.values()].flat() }];
}

/** Returns the share of a leaf that consists of `works`. */
export function threadShareOf(leaf: InvokeRequest, works: readonly LeafWork[]): ThreadShare {
  const groups = new Set(works.flatMap((work) => work.groups));
  const blocks: BlockMeta[] = [];
  const origins: ThreadShare["origins"][number][] = [];
  for (const [position, block] of leaf.blocks.entries()) {
    const datasets = groupsOf(block).ofDataset.flatMap((group, dataset) =>
      groups.has(group) ? [dataset] : [],
    );
    if (datasets.length === 0) continue;
    const isWhole = datasets.length === block.datasets.length;
    blocks.push(
      isWhole ? block : { ...block, datasets: datasets.map((dataset) => block.datasets[dataset]!) },
    );
    origins.push({ block: position, datasets });
  }
  const positions = new Map(origins.map(({ block }, position) => [block, position]));
  const blockDeletions = leaf.blockDeletions.flatMap((entry) => {
    const block = positions.get(entry.block);
    return block === undefined ? [] : [{ ...entry, block }];
  });
  return { request: { ...leaf, blocks, blockDeletions, queries: leaf.queries.map(unfinished) }, origins };
}

/** A thread that has only some of the samples must report its tree, not a finished flame graph. */
function unfinished(whole: Query): Query {
  const { case: kind, value } = whole.query;
  if (kind !== "tree") return whole;
  return { ...whole, query: { case: kind, value: { ...value, flameGraph: Encoding.UNSPECIFIED } } };
}

/** Joins the responses to the shares of a leaf. Each report is kept, for the frontend to merge. */
export function joinResponses(
  shares: readonly (ThreadShare & { readonly response: InvokeResponse })[],
): InvokeResponse {
  const usages = shares.flatMap(({ response }) => response.usage ?? []);
  const sumOf = (field: "fetchedBytes" | "profileCount" | "sampleCount"): bigint =>
    usages.reduce((sum, usage) => sum + usage[field], 0n);
  const datasets: Record<string, number> = {};
  for (const [kind, count] of usages.flatMap((usage) => Object.entries(usage.datasets)))
    datasets[kind] = (datasets[kind] ?? 0) + count;
  const omissions = shares.flatMap(({ origins, response }) =>
    response.omissions.map((omission) => {
      const origin = origins[omission.block]!;
      return { ...omission, block: origin.block, dataset: origin.datasets[omission.dataset]! };
    }),
  );
  return create(InvokeResponseSchema, {
    reports: shares.flatMap(({ response }) => response.reports),
    usage: {
      fetchedBytes: sumOf("fetchedBytes"),
      profileCount: sumOf("profileCount"),
      sampleCount: sumOf("sampleCount"),
      total: usages.reduce((sum, { total }) => sum + total, 0),
      samplingInterval: Math.max(...usages.map(({ samplingInterval }) => samplingInterval)),
      datasets,
      matched: usages.flatMap(({ matched }) => matched),
    },
    omissions: omissions.sort((a, b) => a.block - b.block || a.dataset - b.dataset),
    unusableRollups: Object.assign({}, ...shares.map(({ response }) => response.unusableRollups)),
    warnings: shares.flatMap(({ response }) => response.warnings),
    symbolization: joinSymbolizationUsage(shares.map(({ response }) => response.symbolization)),
  });
}

export function readsStacks({ query }: Query): boolean {
  const selector = query.value && "selector" in query.value ? query.value.selector : undefined;
  if (selector?.withFunctions.length || selector?.withoutFunctions.length || selector?.callSite.length)
    return true;
  if (selector?.frameFilter || (query.case === "timeSeries" && query.value.frameFilter)) return true;
  if (query.case === "timeSeries") return query.value.callSite.length + query.value.functions.length > 0;
  return (
    query.case === "tree" || query.case === "pprof" || query.case === "aggregates" || query.case === "lines"
  );
}

/**
 * Only plain sums are split. A query needs the whole leaf if it applies a limit, returns a list, or
 * must guess which functions are a service's own code rather than libraries.
 */
function maySplit({ query }: Query): boolean {
  if (query.case === "tree") return query.value.byService || !query.value.totals?.forRanking;
  return query.case === "pprof" || (query.case === "timeSeries" && query.value.maxSeries === 0);
}

interface BlockGroups {
  readonly ofDataset: readonly number[];
  /** For each group, what a query reads, depending on whether it needs stacks. */
  readonly data: ReadonlyMap<number, Record<"stacks" | "rows", Work["data"][number]>>;
}

/** A metastore in the same process returns the same objects for every query. */
const knownGroups = new WeakMap<BlockMeta, BlockGroups>();

function groupsOf(block: BlockMeta): BlockGroups {
  let groups = knownGroups.get(block);
  if (!groups) knownGroups.set(block, (groups = findGroups(block)));
  return groups;
}

function findGroups({ id, datasets, stringTable }: BlockMeta): BlockGroups {
  const costs = new Map<number, number>();
  const ofDataset = datasets.map(({ tenant, name, sizeBytes }) => {
    const group = crc32(`${stringTable[tenant]}/${stringTable[name]}`) % GROUP_COUNT;
    costs.set(group, (costs.get(group) ?? 0) + DATASET_COST_BYTES + Number(sizeBytes));
    return group;
  });
  const data = Array.from(costs, ([group, costBytes]) => {
    const stacks = { key: `${id}/${group}/stacks`, costBytes };
    return [
      group,
      { stacks, rows: { key: `${id}/${group}/rows`, costBytes: costBytes * ROWS_SHARE } },
    ] as const;
  });
  return { ofDataset, data: new Map(data) };
}
