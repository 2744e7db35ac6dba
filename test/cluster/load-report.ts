import { figuresOf } from "../raft/pauses.ts";

/** A push, or a round of three queries, with all its attempts. */
export interface RequestRecord {
  readonly kind: "push" | "query";
  /** The disruption during which it ended. */
  readonly phase: string;
  /** From the start of the first attempt to the end of the last. */
  readonly durationMs: number;
  /** One message per failed attempt. */
  readonly errors: readonly string[];
}

export interface LoadReport {
  readonly acknowledgedCount: number;
  readonly requests: readonly RequestRecord[];
  /** Profiles that were lost, duplicated or altered, and errors that clients do not retry. */
  readonly offenses: readonly string[];
}

export interface InterruptionLimits {
  /** Applies to all pushes, and separately to those that had to be repeated. */
  readonly p99Ms: number;
  /** Applies to every push and query. */
  readonly maxMs: number;
}

/**
 * An interruption is the time that a client needs to get a request through, whether the request
 * fails and is repeated, or merely hangs.
 *
 * @returns a sentence for each broken promise; none if the run passed.
 */
export function judgeLoad(
  { acknowledgedCount, requests, offenses }: LoadReport,
  { p99Ms, maxMs }: InterruptionLimits = { p99Ms: 3_000, maxMs: 10_000 },
): string[] {
  const problems = [...offenses];
  if (acknowledgedCount === 0) problems.push("no push was acknowledged");
  const pushes = requests.filter(({ kind }) => kind === "push");
  for (const [name, records] of Object.entries({ all: pushes, repeated: pushes.filter(wasRepeated) })) {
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

/** Returns a line for each phase with its first error, and one for the whole run. */
export function describeLoad({ acknowledgedCount, requests }: LoadReport): string {
  const phases = Array.from(
    Map.groupBy(requests, ({ phase }) => phase),
    ([phase, records]) => {
      const error = records.find(wasRepeated)?.errors[0]?.replaceAll(/\s+/gu, " ").slice(0, 200);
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
    return `${kind}: ${count}, ${records.filter(wasRepeated).length} repeated, p99 ${seconds(p99)}, max ${seconds(max)}`;
  });
  return [name.padEnd(36), ...columns.map((column) => column.padEnd(48))].join(" ").trimEnd();
}

function wasRepeated({ errors }: RequestRecord): boolean {
  return errors.length > 0;
}

function seconds(durationMs: number): string {
  return `${(durationMs / 1000).toFixed(1)} s`;
}
