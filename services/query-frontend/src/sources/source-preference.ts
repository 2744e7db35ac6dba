/*
 * Hearth's own views count a program once if both an eBPF profiler and an SDK or the scraper have
 * recorded it. Only what the query selects is considered, so a filter for eBPF profiles shows all
 * of them. To the backends, the repeated profiles look like deleted ones.
 */
import { create } from "@bufbuild/protobuf";
import { EBPF } from "@hearth/labels/identity";
import { type DataDeletion, DataDeletionSchema, MatchType } from "@hearth/proto/hearth/metastore/v1";
import type { Stepwise } from "@hearth/runtime";

import type { PlannedBlock } from "../execute/planned-blocks.ts";
import type { Overlap } from "./find-overlaps.ts";

/** Asks a query to prefer the SDK or the scraper, and collects what it has left out. */
export class SourcePreference {
  /** Maps each service whose eBPF profiles were left out to the service that replaced them. */
  readonly replaced = new Map<string, string>();
  readonly #askedService: string;

  /** @param askedService - keeps its eBPF profiles unless a source of the same name has others. */
  constructor(askedService = "") {
    this.#askedService = askedService;
  }

  /** Returns the blocks of a tenant's query, with deletions that hide the overlaps. */
  *hide(blocks: readonly PlannedBlock[], tenant: string, all: readonly Overlap[]): Stepwise<PlannedBlock[]> {
    const byService = new Map<string, DataDeletion[]>();
    for (const overlap of all) {
      const { serviceName, preferredService } = overlap;
      if (serviceName === this.#askedService && preferredService !== serviceName) continue;
      this.replaced.set(serviceName, preferredService);
      const key = `${tenant}/${serviceName}`;
      if (!byService.has(key)) byService.set(key, []);
      byService.get(key)!.push(deletionOf(tenant, overlap));
      yield;
    }
    const hidden: PlannedBlock[] = [];
    for (const block of blocks) {
      const own = block.services
        .flatMap((service) => byService.get(service) ?? [])
        .filter(
          ({ startTimeMs, endTimeMs }) => startTimeMs <= block.maxTimeMs && endTimeMs > block.minTimeMs,
        );
      hidden.push(own.length > 0 ? { ...block, deletions: [...block.deletions, ...own] } : block);
      yield;
    }
    return hidden;
  }
}

/** Off-CPU time has no second source, so only CPU time is hidden. */
function deletionOf(tenant: string, { labels, startMs, endMs }: Overlap): DataDeletion {
  const wanted = Object.entries({ ...labels, __name__: "process_cpu", [EBPF.name]: EBPF.value });
  return create(DataDeletionSchema, {
    tenant,
    matchers: wanted.map(([name, value]) => ({ name, value, type: MatchType.EQUAL })),
    startTimeMs: BigInt(startMs),
    endTimeMs: BigInt(endMs),
  });
}
