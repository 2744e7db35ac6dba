/** Measures what questions about a written bucket cost. `aging` and `fleet` share its options. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { parseArgs } from "node:util";

import { ESTIMATE_WARNING_START } from "@hearth/analysis/estimate";
import { type TimeSpan } from "@hearth/block";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";

import type { ServerProcess } from "../../../test/support/server-process.ts";
import { describeRequests, SlowBucket } from "../../../test/support/slow-bucket.ts";
import { cpuSecondsOf, peakMibOf, resetPeakOf } from "../../support/process-cpu.ts";
import { ask, type Call, EXACT } from "./ask.ts";
import { compact, register, startForQuestions } from "./serve.ts";

export const MEASURE_OPTIONS = {
  dir: { type: "string" },
  compact: { type: "boolean" },
  "memory-limit": { type: "string", default: "0" },
  fresh: { type: "boolean" },
  repeat: { type: "string", default: "1" },
  exact: { type: "boolean" },
  explain: { type: "boolean" },
  "slow-bucket": { type: "boolean" },
  flag: { type: "string", multiple: true },
} as const;

type Options = ReturnType<typeof parseArgs<{ options: typeof MEASURE_OPTIONS }>>["values"];

export type Send = <Body>(call: Call, headers?: object) => Promise<Body>;

/**
 * Makes one or more calls, and returns a note on the results. It throws if one of them is wrong.
 */
export type Question = (send: Send) => Promise<string>;

interface Run {
  readonly cpuSeconds: number;
  readonly seconds: number;
  readonly peakMib: number;
  readonly isRight: boolean;
  readonly notes: readonly string[];
}

/** Blocks start at whole minutes, so this time past the hour always cuts one. */
const PAST_THE_HOUR_MS = 30.5 * MINUTE_MS;

/** Returns what an earlier run has noted in a file, or else makes it and notes it. */
export function remembered<T>(path: string, make: () => T): T {
  if (!existsSync(path)) writeFileSync(path, JSON.stringify(make()));
  return JSON.parse(readFileSync(path, "utf8")) as T;
}

/**
 * Asks the named questions about ranges of each length, and prints what they cost. It sets the exit
 * code if a result is missing, incomplete or wrong, or if it has cost the server a thread.
 */
export async function measure(
  data: TimeSpan,
  questionsAbout: (range: TimeSpan) => Readonly<Record<string, Question>>,
  options: Options & { readonly dir: string; readonly ask: string; readonly hours: string },
): Promise<void> {
  const questions = options.hours.split(",").flatMap((hours) => {
    const known = questionsAbout(latestRange(data, Number(hours) * HOUR_MS));
    return options.ask.split(",").map((name) => {
      if (!Object.hasOwn(known, name))
        throw new Error(`unknown question: ${name}; use ${Object.keys(known).join(", ")}`);
      return { title: `${hours} h ${name}`, question: known[name]! };
    });
  });
  const { dir, fresh } = options;
  const flags = [`-memory-limit=${options["memory-limit"]}`, ...(options.flag ?? [])];
  const headers = { ...(options.exact && EXACT), ...(options.explain && { "x-hearth-explain": "true" }) };
  if (!existsSync(join(dir, "metastore"))) await register(dir);
  if (options.compact) await compact(dir, flags);
  await using bucket = options["slow-bucket"] ? await SlowBucket.start() : undefined;
  bucket?.s3.addFolder(join(dir, "bucket"));
  flags.push(...(bucket?.s3.flags ?? []));
  await using shared = fresh ? undefined : await startForQuestions(dir, flags);
  for (const { title, question } of questions) {
    const runs: Run[] = [];
    while (runs.length < Number(options.repeat)) {
      await using own = fresh ? await startForQuestions(dir, flags) : undefined;
      bucket?.takeRequests();
      const result = await run((own ?? shared)!, question, headers);
      const requests = bucket ? [describeRequests(bucket.takeRequests())] : [];
      runs.push({ ...result, notes: [...result.notes, ...requests] });
    }
    report(title, runs);
  }
}

/** The range ends in the middle of an hour, unless it would then start before the data. */
function latestRange(data: TimeSpan, lengthMs: number): TimeSpan {
  const middleMs = data.endMs - ((data.endMs - PAST_THE_HOUR_MS) % HOUR_MS);
  const endMs = middleMs - lengthMs >= data.startMs ? middleMs : data.endMs;
  return { startMs: endMs - lengthMs, endMs };
}

async function run(server: ServerProcess, question: Question, headers: object): Promise<Run> {
  const { url, pid } = server;
  const earlierLosses = lostThreadsOf(server);
  const notes: string[] = [];
  async function send<Body>(call: Call, ownHeaders?: object): Promise<Body> {
    const { body, warning, explanation } = await ask<Body>(url, call, { ...headers, ...ownHeaders });
    notes.push(...[warning, explanation].filter((note) => note !== undefined));
    if (warning && !warning.startsWith(ESTIMATE_WARNING_START)) throw new Error("the result has a warning");
    return body;
  }
  resetPeakOf(pid);
  const [startSeconds, startMs] = [cpuSecondsOf(pid), performance.now()];
  const result = await question(send).catch((error: Error) => error);
  const losses = lostThreadsOf(server).filter((line) => !earlierLosses.includes(line));
  return {
    cpuSeconds: cpuSecondsOf(pid) - startSeconds,
    seconds: (performance.now() - startMs) / 1000,
    peakMib: peakMibOf(pid),
    isRight: typeof result === "string" && losses.length === 0,
    notes: [String(result), ...notes, ...losses],
  };
}

/** The task of a lost thread runs again, so only these lines of the log reveal the loss. */
function lostThreadsOf({ logs }: ServerProcess): string[] {
  return logs.split("\n").filter((line) => line.includes("lost a worker thread"));
}

/** Prints the run with the median CPU time, or else one that failed. */
function report(title: string, runs: readonly Run[]): void {
  const median = runs.toSorted((a, b) => a.cpuSeconds - b.cpuSeconds)[Math.floor(runs.length / 2)]!;
  const { cpuSeconds, seconds, peakMib, isRight, notes } = runs.find((each) => !each.isRight) ?? median;
  const all = runs.length > 1 ? ` (${runs.map((each) => each.cpuSeconds.toFixed(2)).join(", ")})` : "";
  const costs = `${cpuSeconds.toFixed(2)} s of CPU${all}, ${seconds.toFixed(1)} s, peak ${peakMib.toFixed(0)} MiB`;
  console.log(
    `${title.padEnd(17)} ${isRight ? "ok" : "FAILED"}  ${costs}  ${notes.join("\n    ")}`.trimEnd(),
  );
  if (!isRight) process.exitCode = 1;
}
