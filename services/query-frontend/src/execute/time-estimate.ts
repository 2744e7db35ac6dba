/**
 * Decides whether a query is hopeless, and how long a range would work instead. Stored bytes
 * predict little, because summaries and caches make most of them free, so we go by the leaves that
 * have finished. Refusing a query that would have finished is the worse error: every doubt counts
 * in the query's favor.
 */
import type { BlockToRead } from "../plan/plan-query.ts";
import type { QueryRange } from "../request/time-range.ts";

/** All times in this file count from the start of the query, unless they belong to profiles. */
export interface FinishedLeaf {
  readonly endMs: number;
  /** How long the backend worked on it. Waiting for a thread or for other leaves doesn't count. */
  readonly runMs: number;
}

/** The state of one read of a plan. */
export interface ReadState {
  readonly leafCount: number;
  /** The leaves in the order in which they finished. The last one has just done so. */
  readonly finished: readonly FinishedLeaf[];
}

/** The progress of a query at the time that it fails. Leaves count once for each read. */
export interface QueryState {
  readonly plans: readonly { readonly range: QueryRange; readonly blocks: readonly TimedBlock[] }[];
  readonly leafCount: number;
  readonly finishedCount: number;
  readonly elapsedMs: number;
}

type TimedBlock = Pick<BlockToRead, "minTimeMs" | "maxTimeMs" | "readBytes">;

/** A query may always use this share of its time, since threads and caches start cold. */
const WARM_UP_SHARE = 0.1;
/** Only the latest leaves set the pace, which also bounds the cost of an estimate. */
const MAX_JUDGED_LEAVES = 128;
/** A suggested range should need this share of the limit. Later rounds may take the rest. */
const SUGGESTED_SHARE = 0.25;

const MINUTE_MS = 60_000;
const SUGGESTED_LENGTHS_MS = [
  ...[30, 14, 7, 3, 2].map((days) => days * 24 * 60 * MINUTE_MS),
  ...[24, 12, 6, 3, 1].map((hours) => hours * 60 * MINUTE_MS),
  ...[30, 15, 5, 1].map((minutes) => minutes * MINUTE_MS),
];

/** Returns when a read would end, if that is clearly after `limitMs`, and otherwise undefined. */
export function hopelessEndMs({ leafCount, finished }: ReadState, limitMs: number): number | undefined {
  const nowMs = finished.at(-1)?.endMs ?? 0;
  if (nowMs < WARM_UP_SHARE * limitMs) return undefined;
  const judged = finished.slice(-MAX_JUDGED_LEAVES);
  const lanes = concurrencyOf(judged);
  // Until leaves have run one after another, all the others may be running and about to end.
  if (judged.length < 2 * lanes) return undefined;
  const typicalMs = judged.map(({ runMs }) => runMs).sort((a, b) => a - b)[(judged.length - 1) >> 1]!;
  // The leaves that are running now may be all but done.
  const restMs = ((leafCount - finished.length - lanes) / lanes) * typicalMs;
  // A few leaves may be slow by chance, so the margin starts at 6 and falls toward 2.
  const margin = 2 + 4 / (judged.length - 1);
  return restMs > margin * Math.max(0, limitMs - nowMs) ? nowMs + restMs : undefined;
}

/**
 * Returns a round length to which each range of a query can be cut, keeping its end, so that the
 * query finishes well within `limitMs`.
 *
 * @returns undefined if the only leaf has not finished, or if so short a range has no profiles.
 */
export function suggestedRangeMs(query: QueryState, limitMs: number): number | undefined {
  const { plans, leafCount, finishedCount, elapsedMs } = query;
  // The leaves of a huge plan can each take longer than the limit. If this guess is too high, the
  // shorter range has smaller leaves, and gets a suggestion that is based on them.
  const doneCount = finishedCount === 0 && leafCount > 1 ? 0.5 : finishedCount;
  const share = SUGGESTED_SHARE * (limitMs / elapsedMs) * (doneCount / leafCount);
  const whole = plans.map((plan) => bytesOfLast(Infinity, plan));
  return SUGGESTED_LENGTHS_MS.find((lengthMs) => {
    const kept = plans.map((plan) => bytesOfLast(lengthMs, plan));
    const emptiesPlan = kept.some((bytes, plan) => bytes === 0 && whole[plan]! > 0);
    return !emptiesPlan && sumOf(kept) < Math.min(1, share) * sumOf(whole);
  });
}

/**
 * Returns the order in which to start `count` leaves. Neighbors in a plan tend to cost the same,
 * for example because they are cached or have the wanted pod. Steps of the golden ratio spread the
 * first leaves over the whole plan, so that their pace is that of the rest.
 */
export function spreadOrder(count: number): number[] {
  const place = (index: number): number => (index * (Math.sqrt(5) - 1)) % 2;
  return Array.from({ length: count }, (_, index) => index).sort((a, b) => place(a) - place(b));
}

/** Returns the most leaves that ran at once. Looking at their middles ignores network delays. */
function concurrencyOf(leaves: readonly FinishedLeaf[]): number {
  const runningAt = (timeMs: number): number =>
    leaves.filter(({ endMs, runMs }) => endMs - runMs <= timeMs && timeMs <= endMs).length;
  return Math.max(...leaves.map(({ endMs, runMs }) => runningAt(endMs - runMs / 2)));
}

/** Returns the bytes in the last `lengthMs` of a range, if each block is even over its time. */
function bytesOfLast(lengthMs: number, { range, blocks }: QueryState["plans"][number]): number {
  const startMs = Math.max(range.startMs, range.endMs + 1 - lengthMs);
  return blocks.reduce((sum, { minTimeMs, maxTimeMs, readBytes }) => {
    const withinMs = Math.min(maxTimeMs, range.endMs) + 1 - Math.max(minTimeMs, startMs);
    return withinMs > 0 ? sum + (readBytes * withinMs) / (maxTimeMs + 1 - minTimeMs) : sum;
  }, 0);
}

function sumOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0);
}
