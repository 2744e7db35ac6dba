/**
 * Histories from the recordings of the order service. These are too short to differ in load or in
 * instances, so such differences are simulated here, unlike in the suite.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

import { compactClip, type Tables } from "./compact-set.ts";
import { looped, stretched, type History, type TimedClip } from "./replay.ts";

type Samples = readonly (readonly [stack: number, value: number])[];

interface Program extends Tables {
  readonly builds: Readonly<Record<string, Build>>;
}

interface Build {
  /** The factor that cancels the difference in the machine's speed between two runs. */
  readonly level?: number;
  /** The values are in microseconds. */
  readonly cpu?: readonly { readonly ms: number; readonly samples: Samples }[];
  readonly heap?: readonly { readonly samples: Samples }[];
}

export interface OrderServiceRelease {
  readonly language: "go" | "java" | "node" | "py";
  /** The build that replaces the build `before`. */
  readonly build: "harmless" | "busy" | "large" | "small" | "leaking";
  /** The factor by which the load changes at the release. */
  readonly load?: number;
  readonly isHeap?: boolean;
}

const PROGRAMS = JSON.parse(
  gunzipSync(readFileSync(join(import.meta.dirname, "fixtures", "order-service.json.gz"))).toString(),
) as Record<OrderServiceRelease["language"], Program>;

export function orderServiceHistory({
  language,
  build,
  load = 1,
  isHeap = false,
}: OrderServiceRelease): History {
  const program = PROGRAMS[language];
  const profileType = isHeap
    ? `memory:inuse_space:bytes:${language === "node" ? "inuse_space" : "space"}:bytes`
    : `process_cpu:cpu:nanoseconds:${language === "node" ? "wall" : "cpu"}:nanoseconds`;
  const tables = { ...program, profileType };
  const side = (pod: string, factor: number): TimedClip[] => {
    const { level = 1, cpu = [], heap = [] } = program.builds[pod] ?? {};
    if (isHeap)
      return stretched(
        heap.map(({ samples }) => compactClip(tables, { pod, startMs: 0, durationMs: 0, samples })),
      );
    return looped(
      cpu.map(({ ms, samples }, index) =>
        compactClip(tables, {
          pod,
          startMs: cpu.slice(0, index).reduce((sum, earlier) => sum + earlier.ms, 0),
          durationMs: ms,
          samples: samples.map(([stack, micros]) => [stack, Math.round(1000 * micros * level * factor)]),
        }),
      ),
    );
  };
  const serviceName = [language, build, load, isHeap ? "heap" : "cpu"].join("-");
  return { serviceName, profileType, before: side("before", 1), after: side(build, load) };
}
