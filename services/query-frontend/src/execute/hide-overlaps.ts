import { create } from "@bufbuild/protobuf";
import { EBPF } from "@hearth/labels/identity";
import { type DataDeletion, DataDeletionSchema, MatchType } from "@hearth/proto/hearth/metastore/v1";
import type { Stepwise } from "@hearth/runtime";

import type { SourcePreference } from "../source-preference.ts";
import type { PlannedBlock } from "../plan/planned-blocks.ts";
import type { Overlap } from "../merge/overlaps/find-overlaps.ts";

/**
 * Hides overlaps: eBPF profiles of programs that an SDK or the scraper has recorded too. They are
 * attached to the blocks as deletions, because backends know how to skip deleted rows.
 */
export function* hideOverlaps(
  blocks: readonly PlannedBlock[],
  { tenant, overlaps }: { readonly tenant: string; readonly overlaps: readonly Overlap[] },
  sources: SourcePreference,
): Stepwise<PlannedBlock[]> {
  const byService = new Map<string, DataDeletion[]>();
  for (const overlap of overlaps) {
    const { serviceName, preferredService } = overlap;
    if (serviceName === sources.askedService && preferredService !== serviceName) continue;
    sources.replaced.set(serviceName, preferredService);
    const key = `${tenant}/${serviceName}`;
    if (!byService.has(key)) byService.set(key, []);
    byService.get(key)!.push(deletionOf(tenant, overlap));
    yield;
  }
  const hidden: PlannedBlock[] = [];
  for (const block of blocks) {
    const own = [...new Set(block.services)]
      .flatMap((service) => byService.get(service) ?? [])
      .filter(({ startTimeMs, endTimeMs }) => startTimeMs <= block.maxTimeMs && endTimeMs > block.minTimeMs);
    hidden.push(own.length > 0 ? { ...block, deletions: [...block.deletions, ...own] } : block);
    yield;
  }
  return hidden;
}

/** Off-CPU time has no second source, so only CPU time is hidden. */
function deletionOf(tenant: string, { labels, except, startMs, endMs }: Overlap): DataDeletion {
  const wanted = Object.entries({ ...labels, __name__: "process_cpu", [EBPF.name]: EBPF.value });
  return create(DataDeletionSchema, {
    tenant,
    matchers: [
      ...wanted.map(([name, value]) => ({ name, value, type: MatchType.EQUAL })),
      ...except.map((label) => ({ ...label, type: MatchType.NOT_EQUAL })),
    ],
    startTimeMs: BigInt(startMs),
    endTimeMs: BigInt(endMs),
  });
}
