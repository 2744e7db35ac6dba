/**
 * Keeps the load of each segment writer steady, because a writer that gets more to do looks like
 * one that leaks. The day's load fits in one shard. It goes to writer 0, whose levels are watched.
 * The ledger's profiles go to all writers, so that each kill hits one that has some under way.
 */
import assert from "node:assert/strict";

import { slotTable } from "@hearth/placement";

import type { Prometheus } from "../../deploy/dashboards/prometheus.ts";
import { type PortRange, STABLE_PORTS } from "../../support/stable-ports.ts";
import { REDUNDANT_SIZES } from "../cluster/cluster.ts";

const WRITER_COUNT = REDUNDANT_SIZES["segment-writer"];
/** Writer 0 misses only most of the ledger, and what moves while another writer is down. */
const MIN_WATCHED_SHARE = 0.9;

/** The limits of a tenant whose profiles go to all writers. */
export const SPREAD_LIMITS = {
  adaptive_placement_min_dataset_shards: WRITER_COUNT,
  adaptive_placement_load_balancing: "round-robin",
} as const;

/**
 * Returns the internal ports with which writer `index` owns shard `index + 1`. Placement orders
 * writers by the number at the end of their address. If a replacement could get any port, it would
 * often change that order, and so move the shards of the other writers.
 */
export function writerPortsOf(index: number): PortRange {
  const ranked = Array.from({ length: WRITER_COUNT }, (_, rank) => ({ id: String(rank), address: "" }));
  const rank = Number(slotTable(ranked).writerOf(index).id);
  const size = Math.floor((STABLE_PORTS.end - STABLE_PORTS.start) / WRITER_COUNT);
  const start = STABLE_PORTS.start + rank * size;
  return { start, end: start + size };
}

/** Throws unless the writers were loaded as intended during the last `durationMs`. */
export async function checkWriters(prometheus: Prometheus, durationMs: number): Promise<string> {
  const metric = "pyroscope_segment_writer_segment_ingest_bytes_sum";
  const series = await prometheus.query(`sum by (pod) (increase(${metric}[${Math.round(durationMs)}ms]))`);
  const sizesBytes = Array.from(
    { length: WRITER_COUNT },
    (_, index) => series.find(({ labels }) => labels["pod"]?.endsWith(`-${index}`))?.values[0] ?? 0,
  );
  const totalBytes = sizesBytes.reduce((sum, sizeBytes) => sum + sizeBytes, 0);
  const shares = sizesBytes.map((sizeBytes) => sizeBytes / totalBytes);
  const text = `The writers got ${shares.map((share) => `${(100 * share).toFixed(2)}%`).join(", ")} of the bytes.`;
  assert.ok(shares[0]! >= MIN_WATCHED_SHARE, `${text} So the levels of writer 0 prove little.`);
  assert.ok(Math.min(...shares) > 0, `${text} So an idle writer was killed.`);
  return text;
}
