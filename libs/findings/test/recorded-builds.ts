import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";

import { type Aggregate, isGauge } from "@hearth/analysis";

import { compareAggregates, type Finding } from "../src/index.ts";
import { mapSides, type Sides, totalOf } from "../src/regressions/row-table.ts";
import { AggregateBuilder, type Frame } from "./aggregate-builder.ts";

export const CPU = "process_cpu";

export interface RecordedProgram {
  readonly frames: readonly Frame[];
  /** A root has the parent -1. */
  readonly nodes: readonly (readonly [parent: number, frame: number])[];
  readonly builds: Readonly<Record<string, RecordedBuild>>;
}

/** One process, recorded with its language's SDK. */
interface RecordedBuild {
  readonly runtimeVersion: string;
  /** The uploads of each profile type, in order. */
  readonly uploads: Readonly<Record<string, readonly Upload[]>>;
}

type Upload = readonly (readonly [node: number, value: number])[];

interface Question extends Sides<string> {
  readonly program: string;
  /** The start of the profile type's ID. */
  readonly type?: string;
  readonly prefixes?: readonly string[];
}

/** The uploads of a build are spread over this time. */
const SIDE_MS = 20 * 60_000;

export function readPrograms(fileName: string): Record<string, RecordedProgram> {
  const json = gunzipSync(readFileSync(new URL(fileName, import.meta.url))).toString();
  return JSON.parse(json) as Record<string, RecordedProgram>;
}

/** Reads recordings, and returns a function that compares two of their builds. */
export function recordedBuilds(fileName: string): (question: Question) => Finding {
  const programs = readPrograms(fileName);
  return ({ program: name, type = CPU, prefixes, ...names }) => {
    const program = programs[name]!;
    const builds = mapSides(names, (build) => program.builds[build]!);
    const profileTypeId = Object.keys(builds.a.uploads).find((id) => id.startsWith(type))!;
    const builder = new AggregateBuilder();
    const { a, b } = mapSides(builds, ({ uploads }, side) =>
      aggregatesOf(builder, program, uploads[profileTypeId]!, side === "a" ? 0 : SIDE_MS),
    );
    return compareAggregates(
      { a, b, tree: builder.tree, isGauge: isGauge(profileTypeId) },
      {
        profileTypeId,
        prefixes,
        version: "2.0",
        totalChange: totalOf(b) / b.length / (totalOf(a) / a.length) - 1,
        level: totalOf(a) / (SIDE_MS / 1000),
        builds: mapSides(builds, ({ runtimeVersion }) => ({ runtimeVersion, repository: "", revision: "" })),
      },
    );
  };
}

function aggregatesOf(
  builder: AggregateBuilder,
  { frames, nodes }: RecordedProgram,
  uploads: readonly Upload[],
  startMs: number,
): Aggregate[] {
  const built: number[] = [];
  const nodeOf = (node: number): number =>
    node < 0 ? 0 : (built[node] ??= builder.childOf(nodeOf(nodes[node]![0]), frames[nodes[node]![1]]!));
  return uploads.map((samples, i) => ({
    labels: {},
    instanceGroup: 0,
    startMs: startMs + Math.floor((SIDE_MS * i) / uploads.length),
    profileCount: 1,
    nodes: samples.map(([node]) => nodeOf(node)),
    values: samples.map(([, value]) => value),
  }));
}
