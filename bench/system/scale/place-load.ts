import { SEGMENT } from "@hearth/block";
import { defaultsOf } from "@hearth/config";
import { adaptationLimitsOf, PlacementRouter } from "@hearth/distributor";
import { limitsSettings } from "@hearth/limits";
import { fixedLimits } from "@hearth/limits/testing";
import { AdaptivePlacement, hashKey, type PlacementRule } from "@hearth/placement";

import { observeSegments } from "../../../services/metastore/src/rpc/placement-service.ts";
import {
  blockOf,
  contentOf,
  PUSH_INTERVAL_SECONDS,
  type Service,
  START_MS,
  type Stream,
} from "./workload.ts";

export interface PlacedLoad {
  /**
   * The streams routed to each shard before any placement rules exist. `shards` holds the same
   * information after the last round of rule updates.
   */
  readonly before: readonly Stream[][];
  readonly shards: readonly Stream[][];
  readonly rules: readonly PlacementRule[];
  readonly routeMicros: number;
  /** How long the metastore leader took to compute the placement rules in the last round. */
  readonly roundMs: number;
}

const ROUND_MS = 15_000;
const ROUNDS = 12;
/**
 * While the placement rules are converging, the simulation routes only one in every `SAMPLING`
 * series. The final pass routes all series.
 */
const SAMPLING = 20;

/**
 * Simulates three minutes of adaptive placement. In each round, a distributor routes the load to
 * shards, and the metastore leader then updates the placement rules based on the resulting
 * segments.
 */
export function placeLoad(services: readonly Service[], writerCount: number): PlacedLoad {
  // Balance the load by series fingerprint, because the simulated profiles have no IDs to balance
  // by.
  const limits = { ...defaultsOf(limitsSettings), placementLoadBalancing: "fingerprint" } as const;
  const client = { push: () => Promise.reject(new Error("nothing is sent")) };
  const writers = Array.from({ length: writerCount }, (_, n) => ({ id: `writer-${n}`, address: "", client }));
  const router = new PlacementRouter(() => writers, { limits: fixedLimits(limits) });
  const leader = new AdaptivePlacement(ROUND_MS, () => adaptationLimitsOf(limits));
  const route = (sampling: number): Stream[][] => routeAll(router, services, { writerCount, sampling });
  const before = route(SAMPLING);
  let rules = leader.poll({ rules: [], writerCount }, 0);
  let roundMs = 0;
  for (let round = 1; round <= ROUNDS; round++) {
    const segments = route(SAMPLING).map((streams, n) => segmentOf(streams, n + 1, START_MS + round * 500));
    for (let ms = 0; ms < ROUND_MS; ms += 500) observeSegments(leader, segments, round * ROUND_MS);
    const startMs = performance.now();
    rules = leader.poll({ rules, writerCount }, round * ROUND_MS);
    roundMs = performance.now() - startMs;
    router.setRules(rules);
  }
  const cpu = process.cpuUsage();
  const shards = route(1);
  const routeMicros =
    process.cpuUsage(cpu).user / services.reduce((sum, { seriesCount }) => sum + seriesCount, 0);
  return { before, shards, rules, routeMicros, roundMs };
}

/**
 * Returns the metadata of the segment that a shard would write for the interval starting at
 * `fromMs`.
 */
export function segmentOf(streams: readonly Stream[], shard: number, fromMs: number, durationMs = 500) {
  const datasets = contentOf(streams, fromMs, fromMs + durationMs);
  return blockOf({
    tenant: "",
    shard,
    kind: SEGMENT,
    minTimeMs: fromMs,
    maxTimeMs: fromMs + durationMs - 1,
    datasets,
  });
}

function routeAll(
  router: PlacementRouter,
  services: readonly Service[],
  { writerCount, sampling }: { writerCount: number; sampling: number },
): Stream[][] {
  const shards = Array.from({ length: writerCount }, (): Stream[] => []);
  const columns = new Uint8Array(0);
  for (const service of services) {
    const count = Math.ceil(service.seriesCount / sampling);
    const rates = new Map<number, number>();
    for (let n = 0; n < count; n++) {
      const fingerprint = hashKey(`${service.name}/${n}`);
      const { shard } = router.route(service.tenant, {
        serviceName: service.name,
        fingerprint,
        minTimeMs: 0,
        columns,
      });
      rates.set(shard, (rates.get(shard) ?? 0) + service.seriesCount / count / PUSH_INTERVAL_SECONDS);
    }
    for (const [shard, profilesPerSecond] of rates) shards[shard - 1]!.push({ service, profilesPerSecond });
  }
  return shards;
}
