/**
 * Runs a simulated load through the production code for placement, flushing, compaction planning,
 * indexing and query planning. docs/internals/scale.md explains the model.
 *
 *   npm run bench -- scale [--writers 1000] [--segment-mib 64]
 */
import { parseArgs } from "node:util";

import { defaultsOf } from "@hearth/config";
import { atOnce } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { segmentWriterSettings } from "@hearth/segment-writer";

import { Partition } from "../../../services/metastore/src/block-index/partition.ts";
import { MetastoreState } from "../../../services/metastore/src/state/metastore-state.ts";
import { encodeState } from "../../../services/metastore/src/state/snapshot-codec.ts";
import { sum } from "../../support/statistics.ts";
import { usedBytes } from "../../support/used-bytes.ts";
import { placeLoad } from "./place-load.ts";
import { POLL, runShard, segmentDurationMs, type ShardHour, type ShardLoad } from "./run-shard.ts";
import { addMerged, applyOneSecond, planFlameGraph, runPolls, timed } from "./whole-index.ts";
import { servicesFor, START_MS, type Stream, WIRE_BYTES_PER_PROFILE } from "./workload.ts";
import { applyPoll, nowAt } from "../../../services/metastore/test/support/planned-commands.ts";

/** Prices in US dollars, based on S3 Standard without volume discounts. */
const PRICES = { put: 0.005 / 1000, get: 0.0004 / 1000, byteMonth: 0.023 / 2 ** 30 };
const HOURS_PER_MONTH = 720;
const SAMPLED_SHARDS = 4;
/** After this many seconds of registrations, enough queues are full for {@link POLLS} jobs. */
const SECONDS = 12;
const POLLS = 200;

const { values } = parseArgs({
  options: { writers: { type: "string", default: "1000" }, "segment-mib": { type: "string", default: "64" } },
});
const writerCount = Number(values.writers);
const services = servicesFor(writerCount);

function show(name: string, ...figures: number[]): void {
  console.log(
    name.padEnd(88),
    figures.map((figure) => figure.toLocaleString("en-US", { maximumSignificantDigits: 3 })).join(" / "),
  );
}

function rateOf(streams: readonly Stream[]): number {
  return sum(streams.map(({ profilesPerSecond }) => profilesPerSecond));
}

function showPlacement(): ShardLoad[] {
  const { before, shards, rules, routeMicros, roundMs } = placeLoad(services, writerCount);
  show(
    "writers / series / profiles per second",
    writerCount,
    sum(services.map(({ seriesCount }) => seriesCount)),
    sum(shards.map(rateOf)),
  );
  show("bytes per profile between distributor and writer", WIRE_BYTES_PER_PROFILE);
  show(
    "profiles per second of the busiest writer: without / with rules",
    ...[before, shards].map((all) => Math.max(...all.map(rateOf))),
  );
  show("rules / ms per round of the leader / µs to route a profile", rules.length, roundMs, routeMicros);
  const defaults = defaultsOf(segmentWriterSettings);
  const settings = {
    ...defaults,
    maxSegmentBytes: Number(values["segment-mib"]) * 2 ** 20,
  };
  show(
    "segments per second: default size / --segment-mib",
    ...[defaults, settings].map((each) =>
      sum(shards.map((streams) => 1000 / segmentDurationMs(streams, each))),
    ),
  );
  return shards.map((streams) => ({ streams, stepMs: segmentDurationMs(streams, settings) }));
}

/**
 * Prints compaction statistics and storage costs, and returns the average time span of a block at
 * each level. Shards are compacted independently, so we simulate only a few and extrapolate.
 */
function showCompaction(shards: readonly ShardLoad[]): number[] {
  const sorted = shards.toSorted((a, b) => rateOf(a.streams) - rateOf(b.streams));
  const beforeBytes = usedBytes();
  const runs = Array.from({ length: SAMPLED_SHARDS }, (_, n) =>
    runShard(sorted[Math.floor(((n + 0.5) * writerCount) / SAMPLED_SHARDS)]!),
  );
  const factor = writerCount / SAMPLED_SHARDS;
  const stateBytes = (usedBytes() - beforeBytes) * factor;
  const hourly = (of: (hour: ShardHour) => number): number => factor * sum(runs.map(({ hour }) => of(hour)));
  const counts = [0, 1, 2, 3].map((level) => hourly(({ levels }) => levels[level]!.count));
  const keptBytes = HOURS_PER_MONTH * hourly(({ levels }) => levels[3]!.sizeBytes);
  const readCount = hourly((hour) => hour.readCount);
  show("objects per second: level 0 / 1 / 2 / 3", ...counts.map((count) => count / 3600));
  show(
    "compaction per second: jobs / datasets read",
    hourly(({ jobCount }) => jobCount) / 3600,
    readCount / 3600,
  );
  show(
    "after 2.5 hours: tombstones / MB of state",
    factor * sum(runs.map(({ state }) => state.compaction.tombstones.count)),
    stateBytes / 1e6,
  );
  const snapshot = timed(() =>
    sum(runs.flatMap(({ state }) => Array.from(encodeState(state.capture()), ({ length }) => length))),
  );
  show(
    "snapshot of that state: MB / seconds to encode it",
    (factor * snapshot.value) / 1e6,
    (factor * snapshot.cpuMs) / 1000,
  );
  show("TB stored after 30 days", keptBytes / 1e12);
  const dollars = [
    sum(counts) * HOURS_PER_MONTH * PRICES.put,
    readCount * HOURS_PER_MONTH * PRICES.get,
    keptBytes * PRICES.byteMonth,
  ];
  show("dollars per month: PUT / GET / storage / total", ...dollars, sum(dollars));
  return counts.map((count, level) => Math.round(hourly(({ levels }) => levels[level]!.spanMs) / count));
}

/**
 * Builds an index that holds one hour of blocks from all shards, and fills the compaction queues
 * halfway. Then prints how fast the index grows and how long index operations take.
 */
function showIndex(shards: readonly ShardLoad[], spansMs: readonly number[]): void {
  const beforeBytes = usedBytes();
  const state = new MetastoreState();
  let nowMs = addMerged(state, shards, {
    level: 3,
    fromMs: START_MS,
    spanMs: spansMs[3]!,
    count: Math.round(HOUR_MS / spansMs[3]!),
  });
  const perDay = (24 * HOUR_MS) / (nowMs - START_MS);
  show(
    "growth of the index per day: blocks / MB",
    state.index.blockCount * perDay,
    ((usedBytes() - beforeBytes) * perDay) / 1e6,
  );
  for (const level of [2, 1])
    nowMs = addMerged(state, shards, { level, fromMs: nowMs, spanMs: spansMs[level]!, count: 5 });
  // Apply one second's worth of commands to warm up the JIT compiler before measuring.
  applyOneSecond(state, shards, nowMs);
  const seconds = [applyOneSecond(state, shards, nowMs + 1000)];
  const poll = (): unknown => applyPoll(state, { ...POLL, jobCapacity: 1 }, nowAt(nowMs + 2000));
  const firstMs = timed(poll).cpuMs;
  const laterMs = timed(() => Array.from({ length: POLLS }, poll)).cpuMs / POLLS;
  show("ms to plan and apply a poll for one job: first after a start / later", firstMs, laterMs);
  showQuery(state, "one hour, median service", services[services.length >> 1]!);
  showQuery(state, "one hour, largest service", services[0]!);
  showQuery(state, "one hour, whole tenant", { tenant: "tenant-0" });
  for (let n = 2; n < SECONDS; n++) seconds.push(applyOneSecond(state, shards, nowMs + n * 1000));
  const [{ count, sizeBytes, applyMs }] = seconds as [(typeof seconds)[number]];
  show("registrations per second: proposals / MB / ms to apply them", count, sizeBytes / 1e6, applyMs);
  show(
    `mean of ${seconds.length} such seconds: ms to apply / for the leader to check`,
    sum(seconds.map((one) => one.applyMs)) / seconds.length,
    sum(seconds.map((one) => one.checkMs)) / seconds.length,
  );
  showQuery(state, "all segments too, whole tenant", { tenant: "tenant-0" });
  const polls = runPolls(state, POLLS, nowMs + SECONDS * 1000);
  show("ms per finished job of segments: to apply / for the leader", polls.applyMs, polls.leaderMs);
  const [, partition] = state.index.partitions().at(-1)!;
  show(
    "rebuilding a partition: blocks / ms",
    partition.blockCount,
    timed(() => atOnce(partition.copyTo(new Partition(state.index.names)))).cpuMs,
  );
}

function showQuery(state: MetastoreState, name: string, query: Parameters<typeof planFlameGraph>[1]): void {
  const runs = Array.from({ length: 5 }, () => planFlameGraph(state, query));
  const { counts, lookupMs, planMs } = runs.sort((a, b) => a.lookupMs - b.lookupMs)[2]!;
  const longestMs = Math.max(...runs.map((run) => run.longestMs));
  show(
    `${name}: blocks / leaves / ms for lookup / plan / longest step`,
    ...counts,
    lookupMs,
    planMs,
    longestMs,
  );
}

const placed = showPlacement();
showIndex(placed, showCompaction(placed));
