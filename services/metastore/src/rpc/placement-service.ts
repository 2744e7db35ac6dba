import type { BlockMeta } from "@hearth/block";
import type { AdaptivePlacement } from "@hearth/placement";
import { PlacementService } from "@hearth/proto/hearth/metastore/v1";
import { implement, type ServiceRegistration } from "@hearth/rpc";
import type { Clock } from "@hearth/runtime";
import { notLeader } from "@hearth/raft-node";

/**
 * The typical size of a sample in a `samples` section. We estimate with it if a dataset has no such
 * section, because its profiles are stored in the form in which they were pushed.
 */
const BYTES_PER_SAMPLE = 2;

/**
 * Implements `PlacementService`. Distributors call it to learn how many shards to use, and which
 * datasets need to be spread over several.
 */
export function placementService(deps: {
  placement: AdaptivePlacement;
  clock: Clock;
  isLeader: () => boolean;
  leader: () => Parameters<typeof notLeader>[0];
}): ServiceRegistration {
  return implement(PlacementService, {
    pollRules(request) {
      if (!deps.isLeader()) throw notLeader(deps.leader());
      const now = { monotonicMs: deps.clock.monotonicMs(), unixMs: deps.clock.nowMs() };
      return {
        rules: deps.placement.poll(request, now.monotonicMs),
        schedule: [...deps.placement.demand.report(request, now)],
      };
    },
  });
}

/**
 * Reports the size of each dataset in newly registered segments to adaptive placement. Only the
 * samples section is counted. Symbols are duplicated in every shard, so including them would make a
 * dataset appear to grow each time it was given another shard.
 */
export function observeSegments(
  placement: AdaptivePlacement,
  blocks: readonly BlockMeta[],
  nowMs: number,
): void {
  if (!placement.isMeasuring(nowMs)) return;
  for (const { shard, datasets } of blocks.filter(({ kind }) => kind.type === "segment")) {
    for (const { tenant, service, sections, sampleCount } of datasets) {
      const samples = sections.find(({ kind }) => kind === "samples");
      const sizeBytes = samples?.sizeBytes ?? sampleCount * BYTES_PER_SAMPLE;
      placement.observe({ tenant, service, shard, sizeBytes });
    }
  }
}
