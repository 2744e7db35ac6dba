import { fetchOverlaps } from "../../execute/overlaps.ts";
import type { MergeCall } from "../../merge/merger.ts";
import { LABEL_SECTIONS } from "../../plan/planned-blocks.ts";
import type { QueryFrontend } from "../../query-frontend.ts";
import type { QueryRange } from "../../request/time-range.ts";
import type { LabelScope } from "./label-queries.ts";

/**
 * Returns the time of each service's last profile, from the metadata. It leaves out a service whose
 * eBPF profiles in `recent` only repeat the profiles of another service.
 */
export async function fetchLastSeen(
  { executor, merger }: QueryFrontend,
  { range, matchers, recent }: LabelScope & { readonly recent: QueryRange },
  call: MergeCall,
): Promise<Map<string, number>> {
  const lastSeenMs = new Map<string, number>();
  const scope = { tenants: call.tenants, range, matchers, sections: LABEL_SECTIONS };
  const { leaves, hasEbpf } = await executor.plan(scope, call);
  for (const { meta } of new Set(leaves.flatMap(({ blocks }) => blocks))) {
    for (const { name, maxTimeMs } of meta.datasets) {
      const serviceName = meta.stringTable[name] ?? "";
      lastSeenMs.set(serviceName, Math.max(lastSeenMs.get(serviceName) ?? 0, Number(maxTimeMs)));
    }
  }
  if (!hasEbpf) return lastSeenMs;
  const overlaps = await fetchOverlaps({ ...scope, range: recent }, call, {
    merger,
    read: (own, query) => executor.run(own, query, { ...call, sources: undefined }),
  });
  // eBPF may profile a pod under one service name, and an SDK or the scraper under another. If
  // that replaces nearly all of a service's eBPF profiles, we drop it, or it would alert twice.
  for (const { serviceName, preferredService, isWhole } of overlaps)
    if (isWhole && preferredService !== serviceName) lastSeenMs.delete(serviceName);
  return lastSeenMs;
}
