import { figuresOf } from "../raft/pauses.ts";

/**
 * The outcome of a request, including any retries. A request is either one push or one round of
 * three queries.
 */
export interface RequestRecord {
  readonly kind: "push" | "query";
  /** The name of the disruption that was in progress when the request finished. */
  readonly phase: string;
  /** The time from the start of the first attempt to the end of the last attempt. */
  readonly durationMs: number;
  /** One message per failed attempt. */
  readonly errors: readonly string[];
}

export interface LoadReport {
  readonly acknowledgedCount: number;
  readonly requests: readonly RequestRecord[];
  /**
   * The correctness violations that were found: lost, duplicated or altered profiles, and errors
   * that clients would not retry.
   */
  readonly offenses: readonly string[];
}

export interface InterruptionLimits {
  /**
   * The maximum p99 latency of pushes. The limit is checked twice: once for all pushes, and once
   * for just the retried pushes.
   */
  readonly p99Ms: number;
  /** The longest that any single push or query may take. */
  readonly maxMs: number;
}

/**
 * Checks a load report for correctness violations and for interruptions that exceeded the limits.
 * We measure an interruption by how long a client took to complete a request, including all retries
 * and waiting.
 *
 * @returns a description of each problem, or an empty array if the run passed.
 */
export function checkLoad(
  { acknowledgedCount, requests, offenses }: LoadReport,
  { p99Ms, maxMs }: InterruptionLimits = { p99Ms: 3_000, maxMs: 10_000 },
): string[] {
  const problems = [...offenses];
  if (acknowledgedCount === 0) problems.push("no push was acknowledged");
  const pushes = requests.filter(({ kind }) => kind === "push");
  for (const [name, records] of Object.entries({ all: pushes, retried: pushes.filter(wasRetried) })) {
    const { p99 } = figuresOf(records.map(({ durationMs }) => durationMs));
    if (p99 > p99Ms)
      problems.push(`${name} pushes took ${seconds(p99)} at p99; the limit is ${seconds(p99Ms)}`);
  }
  for (const { kind, phase, durationMs } of requests) {
    if (durationMs > maxMs)
      problems.push(`${phase}: a ${kind} took ${seconds(durationMs)}; the limit is ${seconds(maxMs)}`);
  }
  return problems;
}

/**
 * Formats a load report as text. It shows the statistics and the first error of each phase,
 * followed by the totals for the whole run.
 */
export function describeLoad({ acknowledgedCount, requests }: LoadReport): string {
  const phases = Array.from(
    Map.groupBy(requests, ({ phase }) => phase),
    ([phase, records]) => {
      const error = records.find(wasRetried)?.errors[0]?.replaceAll(/\s+/gu, " ").slice(0, 200);
      return describePhase(phase, records) + (error === undefined ? "" : `\n    ${error}`);
    },
  );
  return [...phases, describePhase("total", requests), `${acknowledgedCount} profiles acknowledged`].join(
    "\n",
  );
}

function describePhase(name: string, requests: readonly RequestRecord[]): string {
  const columns = (["push", "query"] as const).map((kind) => {
    const records = requests.filter((record) => record.kind === kind);
    const { count, p99, max } = figuresOf(records.map(({ durationMs }) => durationMs));
    return `${kind}: ${count}, ${records.filter(wasRetried).length} retried, p99 ${seconds(p99)}, max ${seconds(max)}`;
  });
  return [name.padEnd(36), ...columns.map((column) => column.padEnd(48))].join(" ").trimEnd();
}

function wasRetried({ errors }: RequestRecord): boolean {
  return errors.length > 0;
}

function seconds(durationMs: number): string {
  return `${(durationMs / 1000).toFixed(1)} s`;
}
