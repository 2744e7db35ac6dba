import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";

export const DEFAULT_RECORDINGS_DIR = join(import.meta.dirname, "..", "..", "..", "data", "releases");

/** One request of an SDK, as it arrived. */
export interface Upload {
  readonly pod: string;
  readonly arrivalMs: number;
  /** The path, with the query. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly bodyBase64: string;
}

/** Holds the kernel's account of a process's usage during the recorded time. */
export interface Usage {
  readonly cpuMs: number;
  readonly requestCount: number;
}

export interface Recording {
  readonly startMs: number;
  readonly durationMs: number;
  readonly uploads: readonly Upload[];
  /** The usage of each instance. */
  readonly usage: readonly Usage[];
  /** For a regression, the usage of unchanged instances that got the same requests meanwhile. */
  readonly controlUsage: readonly Usage[];
}

export function recordingPath(setDir: string, service: { name: string }, run: { name: string }): string {
  return join(setDir, service.name, `${run.name}.json.gz`);
}

/** Writes the file under another name first, so that an interrupted run does not count as done. */
export function writeRecording(path: string, recording: Recording): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.partial`, gzipSync(JSON.stringify(recording)));
  renameSync(`${path}.partial`, path);
}

export function readRecording(path: string): Recording {
  return JSON.parse(gunzipSync(readFileSync(path)).toString()) as Recording;
}

export function cpuMsPerRequest(usage: readonly Usage[]): number {
  const sum = (key: keyof Usage): number => usage.reduce((total, one) => total + one[key], 0);
  return sum("cpuMs") / sum("requestCount");
}

/** Returns how much more CPU time a request took than in the control, as a fraction. */
export function measuredChange({ usage, controlUsage }: Recording): number | undefined {
  return controlUsage.length === 0 ? undefined : cpuMsPerRequest(usage) / cpuMsPerRequest(controlUsage) - 1;
}
