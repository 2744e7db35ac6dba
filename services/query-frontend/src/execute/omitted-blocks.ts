import { DataLossError } from "@hearth/errors";
import type { BlockMeta } from "@hearth/proto/hearth/block/v1";
import type { InvokeResponse } from "@hearth/proto/hearth/query/v1";
import type { QueryPlan } from "@hearth/query-plan";

import { ownersOf } from "../damage/damaged-blocks.ts";
import { type Matcher, PROFILE_TYPE_LABEL, SERVICE_NAME_LABEL } from "../request/selectors.ts";
import type { LabelQuery } from "./label-cache.ts";
import type { PlannedBlock } from "./planned-blocks.ts";

/** A block with datasets that are missing from an answer. */
export interface OmittedBlock {
  /** Metadata with only the omitted datasets. */
  readonly meta: BlockMeta;
  readonly isMissing: boolean;
  readonly reason: string;
  /** Whether deletions touch the block. */
  readonly hasDeletions: boolean;
}

/**
 * Lists the blocks with datasets that the backends could not read. A block appears once, even if
 * several leaves read it.
 *
 * @throws {DataLossError} if a response names a dataset that was not in its request.
 */
export function omittedBlocks(
  { leaves }: QueryPlan<PlannedBlock>,
  responses: readonly InvokeResponse[],
): OmittedBlock[] {
  const found = new Map<string, OmittedBlock>();
  for (const [leaf, { omissions }] of responses.entries()) {
    for (const { block, dataset, isMissing, reason } of omissions) {
      const planned = leaves[leaf]?.blocks[block];
      const own = planned?.meta.datasets[dataset];
      // Ignoring this would silently drop data from the answer.
      if (!own)
        throw new DataLossError("a query backend reported an omitted dataset that was not in its request");
      const { meta, deletions } = planned;
      const datasets = found.get(meta.id)?.meta.datasets ?? [];
      if (datasets.includes(own)) continue;
      const omitted = { ...meta, datasets: [...datasets, own] };
      found.set(meta.id, { meta: omitted, isMissing, reason, hasDeletions: deletions.length > 0 });
    }
  }
  return [...found.values()];
}

/**
 * The metastore selects datasets by these labels. If a query matches only on these labels, every
 * dataset that the metastore returns has a matching series.
 */
const SELECTED_BY: ReadonlySet<string> = new Set([SERVICE_NAME_LABEL, PROFILE_TYPE_LABEL]);

/**
 * Returns the service names of omitted datasets from their metadata, if that is what the query asks
 * for.
 *
 * @returns undefined if metadata is not enough: for other queries, for matchers on other labels,
 * and if deletions touch the blocks.
 */
export function omittedServices(
  query: LabelQuery,
  matchers: readonly Matcher[],
  omitted: readonly OmittedBlock[],
): string[] | undefined {
  if (query.case !== "labelValues" || query.value.name !== SERVICE_NAME_LABEL) return undefined;
  if (omitted.some(({ hasDeletions }) => hasDeletions)) return undefined;
  if (matchers.some(({ name }) => !SELECTED_BY.has(name ?? ""))) return undefined;
  return omitted.flatMap(({ meta }) => ownersOf(meta).flatMap(({ services }) => services));
}

/**
 * A warning is sent as a header, so it names at most this many blocks, and this many services per
 * block.
 */
const MAX_NAMES = 3;

/** Describes omitted data to the caller. Contains only data of the caller's own tenants. */
export function omissionWarning(blocks: readonly OmittedBlock[]): string {
  const named = blocks.slice(0, MAX_NAMES).map(({ meta, isMissing }) => {
    const services = ownersOf(meta).flatMap(({ services }) => services);
    return `${meta.id} (${isMissing ? "missing" : "damaged"}, services: ${shortened(services)})`;
  });
  const rest = blocks.length > MAX_NAMES ? ` and ${blocks.length - MAX_NAMES} more` : "";
  return `the answer is incomplete: some data cannot be read, in block ${named.join(", ")}${rest}. Operators: see /damaged-blocks for how to recover it`;
}

function shortened(names: readonly string[]): string {
  const shown = names
    .slice(0, MAX_NAMES)
    .map((name) => (name.length > 64 ? `${name.slice(0, 61)}...` : name));
  return names.length > MAX_NAMES
    ? `${shown.join(", ")} and ${names.length - MAX_NAMES} more`
    : shown.join(", ");
}
