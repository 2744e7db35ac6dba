import assert from "node:assert/strict";

import type { World } from "./activities.ts";

const MIN_COVERED_SHARE = 0.99;

/** Checks that no worker thread was lost, and that each kind of task predicted its memory well. */
export async function checkReservations({ site: { prometheus }, day }: World): Promise<string> {
  const range = `${Math.ceil((day.endMs - day.startMs) / 1000)}s`;
  const countsBy = async (label: string, metric: string): Promise<Map<string, number>> => {
    const series = await prometheus.query(`sum by (${label}) (increase(pyroscope_${metric}[${range}])) > 0`);
    return new Map(series.map(({ labels, values }) => [labels[label]!, Math.round(values[0]!)]));
  };
  const lost = await countsBy("role", "threads_lost_total");
  const large = await countsBy("kind", "task_memory_ratio_count");
  const covered = await countsBy("kind", 'task_memory_ratio_bucket{le=~"1|1.0"}');
  const wasteful = await countsBy("kind", 'task_memory_ratio_bucket{le="0.33"}');
  const kinds = Array.from(await countsBy("kind", "task_peak_memory_bytes_count"), ([kind, count]) => {
    const [largeCount = 0, coveredCount = 0, wastefulCount = 0] = [large, covered, wasteful].map((counts) =>
      counts.get(kind),
    );
    const exceededCount = largeCount - coveredCount;
    return {
      isRight: 1 - exceededCount / count >= MIN_COVERED_SHARE && wastefulCount <= largeCount / 2,
      text: `- ${kind}: ${exceededCount} of ${count} took more than predicted; ${wastefulCount} of ${largeCount} large ones took less than a third`,
    };
  });
  const text = [`Lost threads: ${[...lost].join("; ") || "none"}.`, ...kinds.map((kind) => kind.text)].join(
    "\n",
  );
  assert.ok(lost.size === 0 && kinds.length > 0 && kinds.every(({ isRight }) => isRight), text);
  return text;
}
