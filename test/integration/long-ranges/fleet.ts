/** Generates nine hours of a small fleet from a seed, and asks about them on a tiny budget. */
import { fromJsonString } from "@bufbuild/protobuf";
import type { CallOptions } from "@connectrpc/connect";
import { rollupPeriodOf, kindOfLevel } from "@hearth/block";
import { ExplanationSchema } from "@hearth/proto/hearth/v1";
import type { FlameGraph } from "@hearth/proto/querier/v1";
import { readWarnings } from "@hearth/reports/text/estimates";
import { type Random, seededRandom } from "@hearth/runtime";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";
import type { RowSketch } from "@hearth/testing";

import type { StoredBlock } from "../../../services/query-backend/test/support/query-blocks.ts";
import { WARNING_HEADER } from "../../../services/query-frontend/src/query-context.ts";
import { START_MS } from "../../../services/query-frontend/test/fakes.ts";
import { storeBlocks } from "./bucket.ts";
import { CPU, type Pushed } from "./model.ts";
import type { Circumstances, Cluster } from "./world.ts";

export const HEAP = "memory:inuse_space:bytes:space:bytes";
/** The fleet runs from 21:00 to 06:00. */
export const FIRST_MS = START_MS - 13 * HOUR_MS;
export const HOURS = 9;
const BLOCK_MS = 50 * MINUTE_MS;

/** These are the rollups of a day, of four hours, and after a gap, of an hour. */
const PERIODS = [
  rollupPeriodOf(kindOfLevel(10), FIRST_MS)!,
  rollupPeriodOf(kindOfLevel(9), FIRST_MS + 3 * HOUR_MS)!,
  rollupPeriodOf(kindOfLevel(8), FIRST_MS + 8 * HOUR_MS)!,
];

/** Two workers of pod "b" share their labels, and sample labels split the CPU profiles of "a". */
const SENDERS = [
  { service: "shop", pod: "a", routes: ["/buy", "/find", "/list", "/pay"] },
  { service: "shop", pod: "b" },
  { service: "shop", pod: "b" },
  { service: "till", pod: "c", hours: [1.4, 5.7] },
];

export const CALM: Circumstances = { deletions: [], hasDebugFile: false, prefixes: [] };
export const CLUSTER: Cluster = {
  backendCount: 1,
  roundNodes: 10_000,
  limits: { tableBytes: 1e9, smallStacks: 1e6, fetchBytes: 1e7, maxBufferedNodes: 1e6, maxNodes: 1e6 },
  tenantLimits: { timeBudgetMs: 1e-6, failOnPartialResponse: true },
};

export interface Fleet extends Pushed {
  readonly stored: readonly StoredBlock[];
}

export interface FleetOptions {
  /** Whether some profiles are late or duplicated, and some blocks are old or still segments. */
  readonly isMessy?: boolean;
  /** The level to which the first day is downsampled. */
  readonly downsampledLevel?: number;
}

export async function fleetOf(
  seed: number,
  { isMessy = false, downsampledLevel = 0 }: FleetOptions = {},
): Promise<Fleet> {
  const random = seededRandom(seed);
  const rarely = (odds: number): boolean => isMessy && below(random, odds) === 0;
  const blocks = Array.from({ length: 26 }, (_, i) => ({
    level: 2,
    shard: 1 + (i % 2),
    isOld: rarely(4),
    rows: Array<RowSketch>(),
  }));
  const [segment, summed] = [0, downsampledLevel].map((level) => ({ level, rows: Array<RowSketch>() }));
  for (const rows of profilesOf(random)) {
    const { timeMs, labels } = rows[0]!;
    const hours = (timeMs - FIRST_MS) / HOUR_MS;
    const at = 2 * Math.floor((timeMs - FIRST_MS) / BLOCK_MS) + Number(labels["pod"] === "b");
    if (downsampledLevel && hours < 3) summed!.rows.push(...rows);
    else if (isMessy && hours > 7.4 && hours < 7.6) segment!.rows.push(...rows);
    else blocks[at + (rarely(300) ? 2 : 0)]!.rows.push(...rows);
    if (rarely(hours % 1 === 0 ? 3 : 200)) blocks[at + (rarely(2) ? 1 : 3)]!.rows.push(...rows);
  }
  const all = [...blocks, segment!, summed!];
  return { blocks: all, stored: await storeBlocks(all, PERIODS) };
}

export function below(random: Random, limit: number): number {
  return Math.floor(random.next() * limit);
}

/** The first two senders hit the first and the last millisecond of each minute. */
function* profilesOf(random: Random): Generator<RowSketch[]> {
  let id = 0;
  for (const [sender, { service, pod, routes = [""], hours = [0, HOURS] }] of SENDERS.entries()) {
    const phaseMs = [0, MINUTE_MS - 1][sender] ?? below(random, MINUTE_MS);
    for (let minute = Math.ceil(60 * hours[0]!); minute < 60 * hours[1]!; minute++) {
      const timeMs = FIRST_MS + minute * MINUTE_MS + phaseMs;
      const labels = { service_name: service, version: minute < 270 ? "v1" : "v2" };
      const rowOf = (type: string, route: string, durationMs: number): RowSketch => ({
        labels: { __profile_type__: type, pod, ...(route && { route }), ...labels },
        timeMs,
        durationMs,
        id,
        samples: samplesOf(random, sender, type === CPU ? 1e7 : 1),
      });
      id++;
      yield [...routes.map((route) => rowOf(CPU, route, MINUTE_MS)), rowOf(HEAP, "", 0)];
    }
  }
}

/** Each sender has another favorite function. One sample in each row has no frames. */
function samplesOf(random: Random, sender: number, unit: number): RowSketch["samples"] {
  const samples = Array.from({ length: 20 }, (_, i) => {
    const value = unit * (1 + below(random, i % 5 === sender ? 30 : 6));
    return [`main;f${i % 5};g${2 * (i % 4) + below(random, 2)}`, BigInt(value), Number(i === 7)] as const;
  });
  return [...samples, ["", BigInt(unit * (1 + below(random, 3)))]];
}

/** Returns the total of each node by its path. The root has the empty path. */
export function nodesOfRows(rows: readonly RowSketch[]): Map<string, number> {
  const [stacks, nodes] = [new Map<string, number>(), new Map([["", 0]])];
  for (const { samples } of rows)
    for (const [stack, value] of samples)
      if (stack) stacks.set(stack, (stacks.get(stack) ?? 0) + Number(value));
  for (const [stack, value] of stacks) {
    const frames = stack.split(";");
    for (const path of [...frames.map((_, depth) => frames.slice(0, depth).join(";")), stack])
      nodes.set(path, (nodes.get(path) ?? 0) + value);
  }
  return nodes;
}

/** Like {@link nodesOfRows}, for a result. */
export function nodesOfGraph({ names, levels }: FlameGraph): Map<string, number> {
  const nodes = new Map<string, number>();
  let above: { end: number; frames: string[] }[] = [];
  for (const { values } of levels) {
    const own: typeof above = [];
    for (let i = 0, end = 0; i < values.length; i += 4) {
      end += Number(values[i]! + values[i + 1]!);
      const frames =
        above.find((parent) => parent.end >= end)?.frames.concat(names[Number(values[i + 3])]!) ?? [];
      own.push({ end, frames });
      nodes.set(frames.join(";"), Number(values[i + 1]));
    }
    above = own;
  }
  return nodes;
}

export const EXACT = { "X-Hearth-Exact": "true" };

/** Makes a call, and returns its result with all that the headers say about it. */
export async function explained<Result>(
  call: (options: CallOptions) => Promise<Result>,
  headers: Record<string, string> = {},
) {
  let received = new Headers();
  const result = await call({
    headers: { "X-Hearth-Explain": "true", ...headers },
    onHeader: (own) => (received = own),
  });
  const { plans } = fromJsonString(ExplanationSchema, received.get("X-Hearth-Explanation")!);
  const warning = received.get(WARNING_HEADER) ?? "";
  const { estimate, warning: otherWarnings } = readWarnings(received);
  const read = [...new Set(plans.flatMap(({ datasets }) => Object.keys(datasets)))].sort();
  return {
    result,
    plans,
    warning,
    read,
    estimate,
    otherWarnings,
    samplingInterval: estimate?.samplingInterval ?? 0,
  };
}
