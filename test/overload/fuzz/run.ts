/**
 * Runs the long version of the fuzz tests:
 *
 *   npm run suite -- fuzz [--count 100000] [--seed N]
 *     [--part decoders|parsers|names|endpoints|internal]
 *     [--format jfr] [--from INDEX] [--to INDEX] [--only INDEX]
 *
 * Each decoder receives `count` mutated inputs, and each public or internal endpoint receives
 * `count` requests on average. Requests are sent in rounds, and every round starts a fresh server
 * with an empty data directory.
 *
 * Each file parser receives a million inputs unless `--count` is given. `--format` selects one
 * parser. In runs of 10,000 inputs or more, no input may take more than ten times the median time
 * per byte. The same runs check that taking function and file names apart takes linear time.
 *
 * To resume an interrupted run, set `--from` to the first index of the unfinished round. `--to`
 * stops the run before the given index, so the work can be split across several runs. `--only`
 * sends a single request and prints it along with the result. Combine it with `--part endpoints` or
 * `--part internal`.
 *
 * The run ends with a summary. The exit code is 1 if anything crashed, hung or returned an
 * incorrect response.
 */
import { parseArgs } from "node:util";

import { RECORDING_FORMATS } from "@hearth/formats";
import { systemClock } from "@hearth/runtime";

import { goldenFlags, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { loadDecoders } from "./decoders.ts";
import { fuzzDecoder } from "./fuzz-decoder.ts";
import { fuzzEndpoints, memoryOf } from "./fuzz-endpoints.ts";
import { fuzzNames, NAME_PARSERS } from "./fuzz-names.ts";
import { fuzzParser } from "./fuzz-parser.ts";
import { mutant } from "./mutate-request.ts";
import { INTERNAL_TARGETS, loadInternalSeeds, loadSeeds, type Seed } from "./seeds.ts";

const { values } = parseArgs({
  options: {
    count: { type: "string" },
    seed: { type: "string" },
    part: { type: "string" },
    format: { type: "string" },
    from: { type: "string" },
    to: { type: "string" },
    only: { type: "string" },
  },
});
const count = Number(values.count ?? 100_000);
const seed = Number(values.seed ?? systemClock.nowMs() % 1_000_000);
const from = Number(values.from ?? 0);
const to = Number(values.to ?? Infinity);
const only = values.only === undefined ? undefined : Number(values.only);
/** Parser times are checked only in runs this long. In shorter runs, JIT warm-up dominates them. */
const MIN_TIMED_INPUTS = 10_000;
const MAX_RATIO_TO_MEDIAN = 10;
const BATCH = 2_000;
/** The number of requests in a round. Each round runs against a fresh server. */
const ROUND = 100_000;
const MAX_MEMORY_BYTES = 1e9;
/**
 * After a failure, we print this many characters from the end of the server's log. The log shows
 * the cause of any internal errors.
 */
const LOG_CHARACTERS = 4_000;
let failureCount = 0;

// Count unhandled rejections as failures, because they would crash a real server.
process.on("unhandledRejection", (reason) => {
  report([`unhandled rejection: ${String((reason as Error).stack ?? reason)}`]);
});

say(`fuzz: seed=${seed}`);
if (runs("decoders")) await fuzzDecoders();
if (runs("parsers")) fuzzParsers(Number(values.count ?? 1_000_000));
if (runs("names")) fuzzNameParsers();
if (runs("endpoints")) await fuzzServer("endpoints", await loadSeeds(), []);
if (runs("internal")) await fuzzServer("internal", loadInternalSeeds(), [INTERNAL_TARGETS]);
say(`fuzz: ${failureCount} failures; seed ${seed}`);
process.exitCode = failureCount === 0 ? 0 : 1;

function runs(part: "decoders" | "parsers" | "names" | "endpoints" | "internal"): boolean {
  return values.part === undefined || values.part === part;
}

async function fuzzDecoders(): Promise<void> {
  for (const decoder of await loadDecoders()) {
    const before = failureCount;
    report(await fuzzDecoder(decoder, { seed, count }));
    say(`decoder ${decoder.name}: ${count} inputs, ${failureCount - before} failures`);
  }
}

function fuzzParsers(inputCount: number): void {
  const formats = RECORDING_FORMATS.filter((format) => (values.format ?? format) === format);
  if (formats.length === 0) report([`--format must be one of ${RECORDING_FORMATS.join(", ")}`]);
  for (const format of formats) {
    const result = fuzzParser(format, { seed, count: inputCount });
    report(result.failures);
    say(
      `parser ${format}: ${inputCount} inputs, ${result.acceptedCount} accepted, ${result.failures.length} failures`,
    );
    if (inputCount < MIN_TIMED_INPUTS || result.failures.length > 0) continue;
    const { index, ratioToMedian } = result.findSlowest();
    const slowest = `parser ${format}: at most ${ratioToMedian.toFixed(1)} times the median time per byte (index ${index})`;
    if (ratioToMedian > MAX_RATIO_TO_MEDIAN) report([slowest]);
    else say(slowest);
  }
}

function fuzzNameParsers(): void {
  for (const parser of NAME_PARSERS) {
    const failures = fuzzNames(parser, { seed, count, isTimed: count >= MIN_TIMED_INPUTS });
    report(failures);
    say(`names ${parser}: ${count} inputs, ${failures.length} failures`);
  }
}

type Seeds = ReadonlyMap<string, readonly Seed[]>;
type ServedPart = "endpoints" | "internal";

async function fuzzServer(part: ServedPart, seeds: Seeds, flags: readonly string[]): Promise<void> {
  const end = only === undefined ? Math.min(to, count * seeds.size) : only + 1;
  const statuses = new Map<number, number>();
  say(`${part}: ${seeds.size}, requests ${only ?? from} to ${end}`);
  if (only !== undefined) showRequest(seeds, only);
  for (let first = only ?? from; first < end; first += ROUND) {
    const size = Math.min(ROUND, end - first);
    const folder = temporaryFolder("fuzz");
    const responses = await fuzzRound(part, { seeds, flags, first, size, dir: folder.path });
    folder.remove();
    for (const [status, number] of responses) {
      statuses.set(status, (statuses.get(status) ?? 0) + number);
    }
  }
  const sorted = [...statuses].sort(([a], [b]) => a - b);
  say(`${part}: responses by status: ${JSON.stringify(Object.fromEntries(sorted))}`);
}

interface Round {
  readonly seeds: Seeds;
  readonly flags: readonly string[];
  readonly first: number;
  readonly size: number;
  /** An empty directory in which the server stores its data. */
  readonly dir: string;
}

/**
 * Starts a fresh server and sends it `size` requests, beginning at index `first`. Returns the
 * number of responses for each HTTP status.
 */
async function fuzzRound(part: ServedPart, round: Round): Promise<ReadonlyMap<number, number>> {
  const { seeds, flags, first, size, dir } = round;
  await using server = await ServerProcess.start({ dir, flags: [...goldenFlags, ...flags] });
  const target =
    part === "endpoints"
      ? ({ url: server.url, caller: "client" } as const)
      : ({ url: `http://${server.rpcAddress}`, caller: "component" } as const);
  const startBytes = memoryOf(server.pid);
  const statuses = new Map<number, number>();
  let peakBytes = 0;
  let slowestMs = 0;
  for (let sent = 0; sent < size && server.isRunning; sent += BATCH) {
    const batch = { first: first + sent, count: Math.min(BATCH, size - sent) };
    const result = await fuzzEndpoints(server, { ...target, seeds, seed, ...batch });
    report(result.failures);
    if (result.failures.length > 0) say(`log: ${server.logs.slice(-LOG_CHARACTERS)}`);
    for (const [status, number] of result.statuses) {
      statuses.set(status, (statuses.get(status) ?? 0) + number);
    }
    peakBytes = Math.max(peakBytes, result.peakMemoryBytes);
    slowestMs = Math.max(slowestMs, result.slowestMs);
  }
  if (peakBytes > MAX_MEMORY_BYTES) report([`round from ${first}: memory ${megabytes(peakBytes)}`]);
  const memory = `memory ${megabytes(startBytes)}, at most ${megabytes(peakBytes)}`;
  const slowest = `slowest ${Math.round(slowestMs)} ms`;
  say(`${part}: ${first} to ${first + size}: ${failureCount} failures in all, ${memory}, ${slowest}`);
  return statuses;
}

function showRequest(seeds: Seeds, index: number): void {
  const { body, ...request } = mutant(seeds, { seed, index });
  say(JSON.stringify({ ...request, body: Buffer.from(body).toString("latin1").slice(0, 4_000) }, null, 2));
}

function report(failures: readonly string[]): void {
  failureCount += failures.length;
  for (const failure of failures.slice(0, 20)) say(`FAILURE ${failure}`);
}

function megabytes(bytes: number): string {
  return `${Math.round(bytes / 1e6)} MB`;
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
