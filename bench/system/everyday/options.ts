import { join, resolve } from "node:path";
import { parseArgs } from "node:util";

export const SERVICES_PER_ROUND = 3;

/** A running server. */
export interface Target {
  readonly name: string;
  readonly url: string;
  /** Pushes go here, if not to `url`. */
  readonly pushUrl?: string;
  readonly pid: number;
}

const BUCKET_PARTS = ["rest", "load", "queries"];

export interface SlowBucketOptions {
  /** With 0, a single process runs instead of a cluster. */
  readonly writerCount: number;
  readonly checkout: string;
  readonly parts: readonly string[];
  /** Selects the questions by their titles. */
  readonly ask: RegExp;
  readonly flags: readonly string[];
}

/** The comment at the top of run.ts explains the options. */
export interface Options {
  readonly targets: readonly Target[];
  readonly roundCount: number;
  /** This includes the services on which the person practices. */
  readonly serviceCount: number;
  readonly podCount: number;
  readonly historyIntervalMs: number;
  readonly aloneMs: number;
  readonly pauseMs: number;
  readonly isBusy: boolean;
  readonly recordingsDir: string;
  readonly cacheDir: string | undefined;
  readonly outFile: string | undefined;
  readonly slowBucket: SlowBucketOptions | undefined;
}

/** @throws if an option is unknown or has an invalid value. */
export function parseOptions(args: string[]): Options {
  const { values } = parseArgs({
    args,
    options: {
      url: { type: "string", multiple: true, default: [] },
      pid: { type: "string", multiple: true, default: [] },
      name: { type: "string", multiple: true, default: [] },
      rounds: { type: "string", default: "9" },
      pods: { type: "string" },
      "history-every": { type: "string", default: "60" },
      alone: { type: "string", default: "60" },
      pause: { type: "string", default: "7" },
      busy: { type: "boolean", default: false },
      profiles: { type: "string", default: join(import.meta.dirname, "recordings") },
      cache: { type: "string" },
      out: { type: "string" },
      "slow-bucket": { type: "boolean", default: false },
      writers: { type: "string", default: "2" },
      checkout: { type: "string", default: join(import.meta.dirname, "..", "..", "..") },
      parts: { type: "string", default: BUCKET_PARTS.join() },
      ask: { type: "string", default: "" },
      flag: { type: "string", multiple: true, default: [] },
    },
  });
  if (values.pid.length !== values.url.length) throw new Error("give --url and --pid for each server");
  const roundCount = integerOf("rounds", values.rounds, 1);
  const historySeconds = integerOf("history-every", values["history-every"], 1);
  if (historySeconds > 3600) throw new Error("--history-every must be at most 3600");
  const slowBucket = {
    writerCount: integerOf("writers", values.writers, 0),
    checkout: resolve(values.checkout),
    parts: values.parts.split(","),
    ask: new RegExp(values.ask, "u"),
    flags: values.flag,
  };
  if (slowBucket.parts.some((part) => !BUCKET_PARTS.includes(part)))
    throw new Error(`--parts must be among ${BUCKET_PARTS.join()}`);
  const isSlow = values["slow-bucket"];
  return {
    targets: values.url.map((url, i) => ({
      name: values.name[i] ?? url,
      url,
      pid: integerOf("pid", values.pid[i], 1),
    })),
    roundCount,
    serviceCount: isSlow ? 20 : SERVICES_PER_ROUND * (roundCount + 1),
    podCount: integerOf("pods", values.pods ?? (isSlow ? "2" : "3"), 1),
    historyIntervalMs: 1000 * historySeconds,
    aloneMs: 1000 * integerOf("alone", values.alone, 0),
    pauseMs: 1000 * integerOf("pause", values.pause, 0),
    isBusy: values.busy,
    recordingsDir: values.profiles,
    cacheDir: values.cache,
    outFile: values.out,
    slowBucket: isSlow ? slowBucket : undefined,
  };
}

function integerOf(option: string, text: string | undefined, min: number): number {
  const value = Number(text);
  if (!Number.isInteger(value) || value < min)
    throw new Error(`--${option} must be an integer of at least ${min}`);
  return value;
}
