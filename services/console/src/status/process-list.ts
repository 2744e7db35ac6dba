import { create } from "@bufbuild/protobuf";
import type { DescribeResponse, LastHeartbeat } from "@hearth/proto/hearth/process/v1";
import {
  ListProcessesResponseSchema,
  ProcessSchema,
  ProcessState,
  type ListProcessesResponse,
  type Process,
} from "@hearth/proto/hearth/v1";
import { MAX_SILENCE_MS } from "./heartbeats.ts";

/** All parts, in the order in which a profile passes through them. */
export const PARTS = [
  "scraper",
  "distributor",
  "segment-writer",
  "metastore",
  "compaction-worker",
  "query-backend",
  "query-frontend",
] as const;
export type PartName = (typeof PARTS)[number];

const REQUIRED_PARTS = PARTS.filter((part) => part !== "scraper");

export interface FailedCall {
  readonly name: string;
  readonly part: PartName;
  readonly problem: string;
}

/** The outcome of asking every known process to describe itself. */
export interface Survey {
  /** One response per process. */
  readonly responses: readonly DescribeResponse[];
  readonly failures: readonly FailedCall[];
  /** The parts that run in other processes, but whose address is not configured. */
  readonly unaddressed: readonly PartName[];
}

export function listProcesses({ responses, failures, unaddressed }: Survey): ListProcessesResponse {
  const responding = responses.flatMap(({ process }) => process ?? []);
  const others = [
    ...fromHeartbeats(responses.flatMap(({ heartbeats }) => heartbeats)),
    ...fromFailures(failures),
  ];
  const names = new Set(responding.map(({ name }) => name));
  const processes = [...responding, ...others.filter(({ name }) => !names.has(name))].sort(compareProcesses);
  const notes = unaddressed.map((part) => `To list every ${part.replace("-", " ")}, set -${part}.address.`);
  const metastores = responding.filter(({ parts }) => parts.includes("metastore"));
  if (metastores.length === 0)
    notes.push(
      "Compaction workers and other query frontends are listed only while a metastore node responds.",
    );
  const hasAllHeartbeats = metastores.some(({ uptimeMs }) => uptimeMs > MAX_SILENCE_MS);
  const unknown = new Set([...unaddressed, ...(hasAllHeartbeats ? [] : ["compaction-worker"])]);
  const missingParts = REQUIRED_PARTS.filter(
    (part) => !unknown.has(part) && !processes.some(({ parts }) => parts.includes(part)),
  );
  return create(ListProcessesResponseSchema, { processes, missingParts, notes });
}

/**
 * Describes the processes that send heartbeats. Any metastore node may have missed some heartbeats,
 * so we use the newest heartbeat that any node has received from a process.
 */
function fromHeartbeats(heartbeats: readonly LastHeartbeat[]): Process[] {
  const oldestFirst = heartbeats.toSorted((a, b) => b.ageMs - a.ageMs);
  const newest = new Map(oldestFirst.map((heartbeat) => [heartbeat.process?.name, heartbeat]));
  return [...newest.values()].flatMap(({ process, ageMs, isStopping }) => {
    if (!process || isStopping) return [];
    return ageMs <= MAX_SILENCE_MS
      ? process
      : unreachable(process, `no heartbeat for ${Math.round(ageMs / 1000)} s`);
  });
}

function fromFailures(failures: readonly FailedCall[]): Process[] {
  return Array.from(
    Map.groupBy(failures, ({ name }) => name),
    ([name, calls]) =>
      unreachable({ name, parts: [...new Set(calls.map(({ part }) => part))] }, calls[0]?.problem ?? ""),
  );
}

function unreachable({ name, parts }: Pick<Process, "name" | "parts">, problem: string): Process {
  return create(ProcessSchema, { name, parts, problem, state: ProcessState.UNREACHABLE });
}

function compareProcesses(a: Process, b: Process): number {
  const rank = ({ parts }: Process): number => PARTS.findIndex((part) => parts.includes(part));
  return rank(a) - rank(b) || a.name.length - b.name.length || (a.name < b.name ? -1 : 1);
}
