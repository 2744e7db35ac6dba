/*
 * A query that counts profiles by their intervals gets the metadata of an hour on each side of its
 * range. Few of those blocks matter: the ones with an interval that may overlap the range, and the
 * ones with neighbors, the uploads within five minutes from which such an interval is inferred.
 */
import { kindOfLevel, mayInferDurations, mayOverlap, selectedKinds, type TimeSpan } from "@hearth/block";
import { NEIGHBOR_MS } from "@hearth/profile/cadence";
import type { Stepwise } from "@hearth/runtime";

import type { QueryLeaf } from "./plan-query.ts";
import type { PlannedBlock } from "./planned-blocks.ts";
import type { QueryScope } from "./query-scope.ts";

/** A dataset in which intervals may depend on neighbors. */
interface InferredDataset {
  readonly block: PlannedBlock;
  readonly service: string;
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
  readonly isCounted: boolean;
}

/** Sorts the blocks that the metastore has found by what a query needs them for. */
export class BlockRoles {
  /** The blocks that may have a profile that counts in the range. */
  readonly counted: PlannedBlock[] = [];
  readonly #byBlock = new Map<string, InferredDataset[]>();
  readonly #byService = new Map<string, InferredDataset[]>();
  #laterMs = 0;

  static *of(blocks: readonly PlannedBlock[], scope: QueryScope): Stepwise<BlockRoles> {
    const roles = new BlockRoles();
    const kinds = selectedKinds(scope.matchers);
    const range = { startMs: scope.range.startMs, endMs: scope.range.endMs + 1 };
    // A rate's interval doesn't depend on later uploads.
    roles.#laterMs = kinds.gauges ? NEIGHBOR_MS : 0;
    for (const block of blocks) {
      const kind = kindOfLevel(block.meta.level);
      let hasCounted = !scope.proration;
      for (const [position, dataset] of scope.proration ? block.meta.datasets.entries() : []) {
        const times = { minTimeMs: Number(dataset.minTimeMs), maxTimeMs: Number(dataset.maxTimeMs) };
        const { rateReachMs, gaugeReachMs } = dataset;
        const isCounted = mayOverlap({ ...times, rateReachMs, gaugeReachMs }, kind, kinds, range);
        hasCounted ||= isCounted;
        if (mayInferDurations(dataset, kind, kinds))
          roles.#add({ ...times, block, service: block.services[position]!, isCounted });
      }
      if (hasCounted) roles.counted.push(block);
      yield;
    }
    return roles;
  }

  /** Returns the blocks that a leaf lacks to infer the intervals of its profiles. */
  *neighborsOf({ blocks, fromMs, beforeMs }: QueryLeaf<PlannedBlock>): Stepwise<PlannedBlock[]> {
    const wanted = new Map<string, TimeSpan>();
    for (const { id } of blocks) {
      for (const { service, minTimeMs, maxTimeMs, isCounted } of this.#byBlock.get(id) ?? []) {
        if (!isCounted) continue;
        const { startMs = Infinity, endMs = -Infinity } = wanted.get(service) ?? {};
        wanted.set(service, {
          startMs: Math.min(startMs, Math.max(minTimeMs, fromMs) - NEIGHBOR_MS),
          endMs: Math.max(endMs, Math.min(maxTimeMs + 1, beforeMs) + this.#laterMs),
        });
      }
    }
    const own = new Set(blocks.map(({ id }) => id));
    const neighbors = new Set<PlannedBlock>();
    for (const [service, { startMs, endMs }] of wanted) {
      for (const { block, minTimeMs, maxTimeMs } of this.#byService.get(service)!)
        if (minTimeMs < endMs && maxTimeMs >= startMs && !own.has(block.id)) neighbors.add(block);
      yield;
    }
    return [...neighbors];
  }

  #add(dataset: InferredDataset): void {
    for (const [index, key] of [
      [this.#byBlock, dataset.block.id],
      [this.#byService, dataset.service],
    ] as const) {
      if (!index.has(key)) index.set(key, []);
      index.get(key)!.push(dataset);
    }
  }
}
