import { rollupPeriodOf } from "@hearth/block";
import { Violation } from "../../../libs/raft-node/test/simulation/violation.ts";
import { rollupSources } from "../../../services/metastore/src/compaction/rollups.ts";
import type { World } from "../world.ts";
import type { Installation } from "./installation.ts";

/**
 * Notes what the index has before it is lost or replaced, while the bucket stays. The returned
 * function checks after the rebuild that nothing good was lost, and nothing expired has come back
 * (rule P16).
 *
 * @param expiredBeforeMs - the retention cutoff that has applied, and still does.
 */
export function startRebuildCheck(site: Installation, { seen }: World, expiredBeforeMs: number): () => void {
  const sourcesOf = (id: string): string => {
    const { kind, tenant, minTimeMs } = site.contents.get(id)!.meta;
    const sources = rollupSources(site.server.state.index, tenant, rollupPeriodOf(kind, minTimeMs)!);
    return Array.from(sources, (source) => source.id)
      .sort()
      .join();
  };
  const { compaction } = site.server.state;
  const rollups = new Map(compaction.rollups.blocks().map((id) => [id, sourcesOf(id)]));
  const expired = [...compaction.tombstones.all()].filter(
    ({ id, cause, kind }) =>
      cause === "unwanted" &&
      kind.type !== "rollup" &&
      site.contents.get(id)!.meta.maxTimeMs < expiredBeforeMs,
  );
  return () => {
    const { compaction: rebuilt, index } = site.server.state;
    for (const [id, sources] of rollups) {
      if (sourcesOf(id) !== sources || sources.split(",").some((one) => site.harmed.has(one))) continue;
      // The records of deletions that a wrong clock has split can put one back into force.
      if (sources.split(",").some((one) => site.server.state.deletions.affected.has(one))) continue;
      // Another rollup that the index had given up may have come back in its place.
      const { kind, tenant, minTimeMs } = site.contents.get(id)!.meta;
      if (!rebuilt.rollups.isServed(tenant, rollupPeriodOf(kind, minTimeMs)!))
        throw new Violation("P16", `the rebuild has dropped the valid rollup ${id}`);
      seen.note("rollup kept through a rebuild");
    }
    for (const { id } of expired) {
      if (index.has(id)) throw new Violation("P16", `the expired block ${id} has come back`);
      seen.note("expired block met by a rebuild");
    }
  };
}
