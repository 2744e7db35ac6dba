import { MemoryPartSink, mergeBlocks, verifyBlock } from "@hearth/block";
import { bench, group } from "mitata";

import { Program, segmentsOf, sourceOf } from "../support/program-segments.ts";

const SEGMENTS = 20;
const PODS = 4;

interface Shape {
  readonly services: number;
  /** The number of distinct stack traces that each simulated program can produce. */
  readonly stacks: number;
  /** The number of profiles that each service contributes to a segment. */
  readonly profiles: number;
  /** The number of stack traces per profile. */
  readonly samples: number;
}

const SHAPES: readonly Shape[] = [
  // Large profiles of one service. Each segment contains most of the program's stack traces.
  { services: 1, stacks: 6000, profiles: 25, samples: 540 },
  // Several services, each with a few small profiles.
  { services: 5, stacks: 3000, profiles: 8, samples: 215 },
];

const never = new AbortController().signal;

/**
 * Measures two compaction jobs: a job that merges 20 segments into a level 1 block, and a
 * small job that merges two level 1 blocks. Their output is verified before their sources go.
 */
export async function register(): Promise<void> {
  for (const shape of SHAPES) await registerShape(shape);
}

async function registerShape({ services, stacks, profiles, samples }: Shape): Promise<void> {
  const programs = Array.from(
    { length: services },
    (_, seed) => new Program({ service: `service-${seed}`, seed, stacks, pods: PODS }),
  );
  const segments = segmentsOf({ programs, segments: SEGMENTS, profiles, samples });
  const merge = async (objects: readonly Uint8Array[]): Promise<Uint8Array> => {
    const sources = objects.map(sourceOf);
    const { outputs } = await mergeBlocks({ sources, openSink: () => new MemoryPartSink() }, never);
    return outputs[0]!.sink.build();
  };
  const parts = [segments.slice(0, 10), segments.slice(10)];
  const merged = await Promise.all(parts.map(merge));
  const output = sourceOf(await merge(merged));
  const of = `${services} service(s), each with ${profiles} profiles of ${2 * samples} samples in a segment`;

  group(`merge, ${of}`, () => {
    bench(`${SEGMENTS} segments of ${megabytes(segments)} MB`, () => merge(segments));
    bench(`${merged.length} blocks of level 1 of ${megabytes(merged)} MB`, () => merge(merged));
    bench("verifying their output", () => verifyBlock(output.reader, output.meta, never));
  });
}

function megabytes(objects: readonly Uint8Array[]): string {
  return (objects.reduce((sum, { length }) => sum + length, 0) / 1e6).toFixed(1);
}
