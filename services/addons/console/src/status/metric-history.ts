import { create } from "@bufbuild/protobuf";
import {
  GetMetricHistoryResponseSchema,
  MetricPointSchema,
  type GetMetricHistoryResponse,
  type MetricPoint,
} from "@hearth/proto/hearth/v1";
import type { Clock } from "@hearth/runtime";
import type { MetricRegistry, MetricSelector } from "@hearth/telemetry";

type Selectors = Partial<Record<keyof MetricPoint, MetricSelector>>;

const COUNTERS = {
  acceptedProfilesPerSecond: { name: "distributor_arrivals_total", labels: { outcome: "accepted" } },
  rejectedProfilesPerSecond: { name: "distributor_arrivals_total", labels: { outcome: "rejected" } },
  receivedBytesPerSecond: {
    name: "distributor_received_decompressed_bytes_total",
    suffix: "_sum",
    labels: { stage: "received" },
  },
  writesPerSecond: { name: "segment_ingester_wait_duration_seconds", suffix: "_count" },
  writeSecondsPerSecond: { name: "segment_ingester_wait_duration_seconds", suffix: "_sum" },
  readsPerSecond: { name: "query_backend_read_duration_seconds", suffix: "_count" },
  rejectedReadsPerSecond: { name: "query_backend_rejected_reads_total" },
} satisfies Selectors;

const GAUGES = {
  bufferedBytes: { name: "segment_writer_in_flight_bytes" },
  runningReads: { name: "query_backend_inflight_reads" },
} satisfies Selectors;

/**
 * Every metastore node reports these gauges, but we use only the leader's values, because a
 * follower's may be stale.
 */
const LEADER_GAUGES = {
  waitingSegments: { name: "metastore_compaction_global_queue_blocks_current", labels: { level: "0" } },
  oldestWaitingSeconds: { name: "metastore_compaction_oldest_waiting_seconds", labels: { level: "0" } },
  dailyGrowthBytes: { name: "metastore_storage_daily_growth_bytes" },
  diskFreeBytes: { name: "metastore_storage_disk_free_bytes" },
  diskFullSeconds: { name: "metastore_storage_disk_full_seconds" },
  blocks: { name: "metastore_index_blocks" },
  quarantinedBlocks: { name: "metastore_compaction_quarantined_blocks" },
} satisfies Selectors;

const SELECTORS = {
  ...COUNTERS,
  ...GAUGES,
  ...LEADER_GAUGES,
  leader: { name: "metastore_raft_state", labels: { state: "Leader" } },
  corruptBlocks: { name: "query_frontend_corrupt_blocks" },
};

/** The raw values of the metrics at one moment. Counters are totals since the process started. */
export type MetricSnapshot = Readonly<Record<keyof typeof SELECTORS | "monotonicMs", number>>;

const STEP_MS = 15_000;
const HISTORY_MS = 3_600_000;
const STEPS_PER_MINUTE = 60_000 / STEP_MS;

/** Keeps the key metrics of this process for an hour. */
export class MetricHistory {
  readonly #registry: MetricRegistry;
  readonly #clock: Clock;
  #points: MetricPoint[] = [];
  #lastMinute: MetricSnapshot[] = [];

  constructor(registry: MetricRegistry, clock: Clock) {
    this.#registry = registry;
    this.#clock = clock;
  }

  /** Records a point at each multiple of `STEP_MS`, so that all processes use the same times. */
  async recordUntil(stop: AbortSignal): Promise<void> {
    let before = await this.measure();
    for (;;) {
      this.#lastMinute = [...this.#lastMinute.slice(-STEPS_PER_MINUTE), before];
      const nowMs = this.#clock.nowMs();
      const timeMs = (Math.round(nowMs / STEP_MS) + 1) * STEP_MS;
      await this.#clock.sleep(timeMs - nowMs, stop);
      const after = await this.measure();
      // Drop old points, and also future points, which exist if the wall clock has been set back.
      const kept = this.#points.filter(
        (point) => point.timeMs > timeMs - HISTORY_MS && point.timeMs < timeMs,
      );
      this.#points = [...kept, pointBetween({ before, after }, timeMs)];
      before = after;
    }
  }

  async measure(): Promise<MetricSnapshot> {
    return { ...(await this.#registry.sums(SELECTORS)), monotonicMs: this.#clock.monotonicMs() };
  }

  /** Returns the recorded points, and the current values according to the `latest` snapshot. */
  upTo(latest: MetricSnapshot): GetMetricHistoryResponse {
    const current = pointBetween(
      { before: this.#lastMinute[0] ?? latest, after: latest },
      this.#clock.nowMs(),
    );
    return create(GetMetricHistoryResponseSchema, { points: this.#points, stepMs: BigInt(STEP_MS), current });
  }
}

/** Combines the histories of several processes. */
export function mergeHistories(
  histories: readonly GetMetricHistoryResponse[],
  nowMs: number,
): GetMetricHistoryResponse {
  // Skip very recent points. Some processes may not have recorded them yet, so the sums would be
  // too low.
  const complete = histories.flatMap(({ points }) => points).filter(({ timeMs }) => timeMs <= nowMs - 2000);
  const byTime = Map.groupBy(complete, ({ timeMs }) => Number(timeMs));
  return create(GetMetricHistoryResponseSchema, {
    points: [...byTime].sort(([a], [b]) => a - b).map(([timeMs, points]) => mergePoints(points, timeMs)),
    stepMs: BigInt(STEP_MS),
    current: mergePoints(
      histories.flatMap(({ current }) => current ?? []),
      nowMs,
    ),
  });
}

function mergePoints(points: readonly MetricPoint[], timeMs: number): MetricPoint {
  const merged = create(MetricPointSchema, { timeMs: BigInt(timeMs) });
  for (const key of keysOf({ ...COUNTERS, ...GAUGES }))
    merged[key] = points.reduce((sum, point) => sum + point[key], 0);
  // Use the maximum instead of the sum: around an election, two nodes may both report as leader.
  for (const key of keysOf(LEADER_GAUGES)) merged[key] = Math.max(0, ...points.map((point) => point[key]));
  return merged;
}

function pointBetween(
  { before, after }: Record<"before" | "after", MetricSnapshot>,
  timeMs: number,
): MetricPoint {
  const point = create(MetricPointSchema, { timeMs: BigInt(timeMs) });
  const seconds = Math.max(1, (after.monotonicMs - before.monotonicMs) / 1000);
  for (const key of keysOf(COUNTERS)) point[key] = (after[key] - before[key]) / seconds;
  for (const key of keysOf(GAUGES)) point[key] = after[key];
  if (after.leader > 0) for (const key of keysOf(LEADER_GAUGES)) point[key] = after[key];
  return point;
}

function keysOf<K extends string>(selectors: Record<K, MetricSelector>): K[] {
  return Object.keys(selectors) as K[];
}
