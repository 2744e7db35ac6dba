import { create } from "@bufbuild/protobuf";
import type { DescribeResponse, LastHeartbeat } from "@hearth/proto/hearth/process/v1";
import {
  ListProcessesResponseSchema,
  ProcessSchema,
  ProcessState,
  type ListProcessesResponse,
  type Process,
} from "@hearth/proto/hearth/v1";
import { UNREACHABLE_AFTER_MS } from "./heartbeats.ts";

/** All components, in the order in which a profile passes through them. */
export const COMPONENTS = [
  "scraper",
  "distributor",
  "segment-writer",
  "metastore",
  "compaction-worker",
  "query-backend",
  "query-frontend",
] as const;
export type ComponentName = (typeof COMPONENTS)[number];

const REQUIRED_COMPONENTS = COMPONENTS.filter((component) => component !== "scraper");

export interface FailedCall {
  readonly name: string;
  readonly component: ComponentName;
  readonly problem: string;
}

/** The outcome of asking every known process to describe itself. */
export interface ProcessReports {
  /** One response per process. */
  readonly responses: readonly DescribeResponse[];
  readonly failures: readonly FailedCall[];
  /** The components that run in other processes, but whose address is not configured. */
  readonly unaddressed: readonly ComponentName[];
}

export function listProcesses({ responses, failures, unaddressed }: ProcessReports): ListProcessesResponse {
  const responding = responses.flatMap(({ process }) => process ?? []);
  const others = [
    ...fromHeartbeats(responses.flatMap(({ heartbeats }) => heartbeats)),
    ...fromFailures(failures),
  ];
  const names = new Set(responding.map(({ name }) => name));
  const processes = [...responding, ...others.filter(({ name }) => !names.has(name))].sort(compareProcesses);
  const notes = unaddressed.map(
    (component) => `To list every ${component.replace("-", " ")}, set -${component}.address.`,
  );
  const metastores = responding.filter(({ components }) => components.includes("metastore"));
  if (metastores.length === 0)
    notes.push(
      "Compaction workers and other query frontends are listed only while a metastore node responds.",
    );
  // Compaction workers are known only from their heartbeats, which a metastore node that has just
  // started may not have received yet.
  const hasAllHeartbeats = metastores.some(({ uptimeMs }) => uptimeMs > UNREACHABLE_AFTER_MS);
  const unknown = new Set([...unaddressed, ...(hasAllHeartbeats ? [] : ["compaction-worker"])]);
  const missingComponents = REQUIRED_COMPONENTS.filter(
    (component) =>
      !unknown.has(component) && !processes.some(({ components }) => components.includes(component)),
  );
  return create(ListProcessesResponseSchema, { processes, missingComponents, notes });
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
    return ageMs <= UNREACHABLE_AFTER_MS
      ? process
      : unreachable(process, `no heartbeat for ${Math.round(ageMs / 1000)} s`);
  });
}

function fromFailures(failures: readonly FailedCall[]): Process[] {
  return Array.from(
    Map.groupBy(failures, ({ name }) => name),
    ([name, calls]) =>
      unreachable(
        { name, components: [...new Set(calls.map(({ component }) => component))] },
        calls[0]?.problem ?? "",
      ),
  );
}

function unreachable({ name, components }: Pick<Process, "name" | "components">, problem: string): Process {
  return create(ProcessSchema, { name, components, problem, state: ProcessState.UNREACHABLE });
}

function compareProcesses(a: Process, b: Process): number {
  const rank = ({ components }: Process): number =>
    COMPONENTS.findIndex((component) => components.includes(component));
  return rank(a) - rank(b) || a.name.length - b.name.length || (a.name < b.name ? -1 : 1);
}
