// Draws any number of different profiles from a few dense recordings of real Go servers.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import type { Random } from "@hearth/runtime";

import { sum } from "../../support/statistics.ts";
import {
  decodeSamples,
  encodeProfile,
  type Location,
  type ProfileTypes,
  type Sample,
  type Stack,
} from "./pprof.ts";

export type Kind = "cpu" | "heap";

const CPU_PERIOD_NANOS = 10_000_000;
const HEAP_PERIOD_BYTES = 524_288;
/** Two stacks are joined at one of this many frames next to the leaf. */
const JOIN_DEPTH = 8;
const TYPES: Record<Kind, ProfileTypes> = {
  cpu: {
    sampleTypes: [
      ["samples", "count"],
      ["cpu", "nanoseconds"],
    ],
    periodType: ["cpu", "nanoseconds"],
    period: CPU_PERIOD_NANOS,
  },
  heap: {
    sampleTypes: [
      ["alloc_objects", "count"],
      ["alloc_space", "bytes"],
      ["inuse_objects", "count"],
      ["inuse_space", "bytes"],
    ],
    periodType: ["space", "bytes"],
    period: HEAP_PERIOD_BYTES,
  },
};

type Sampler = (random: Random) => Sample;

export interface Program {
  readonly name: string;
  /** Lists the CPU stacks that contain each location. */
  readonly stacksThrough: ReadonlyMap<Location, readonly Stack[]>;
  readonly cpu: Sampler;
  readonly allocated: Sampler;
  readonly inUse: Sampler;
}

export interface Recipe {
  readonly service: number;
  readonly kind: Kind;
  readonly drawCount: number;
  readonly durationMs: number;
}

/**
 * Reads each pair of `NAME-cpu.pb.gz` and `NAME-heap.pb.gz` in a folder.
 *
 * @throws if there is none.
 */
export function readPrograms(dir: string): Program[] {
  const names = readdirSync(dir).flatMap((file) => /^(.*)-cpu\.pb\.gz$/u.exec(file)?.[1] ?? []);
  if (names.length === 0) throw new Error(`found no recordings: dir=${dir}`);
  return names.sort().map((name) => readProgram(dir, name));
}

/**
 * Draws a profile. Services take turns with the programs. Each service has its own names for the
 * program's code, and shares those of the libraries.
 *
 * @returns a pprof without a timestamp, and its total in CPU nanoseconds or allocated bytes.
 */
export function resample(
  programs: readonly Program[],
  { service, kind, drawCount, durationMs }: Recipe,
  random: Random,
): { pprof: Uint8Array; total: number } {
  const program = programs[service % programs.length]!;
  const drawn = new Map<Stack, readonly number[]>();
  for (let i = 0; i < drawCount; i++) {
    const { stack, values } =
      kind === "cpu" ? drawCpu(program, random) : drawHeap(program, random, i % 4 === 0);
    drawn.set(stack, drawn.get(stack)?.map((value, type) => value + values[type]!) ?? values);
  }
  const samples = Array.from(drawn, ([stack, values]) => ({ stack, values }));
  const buildId = String(service).padStart(40, "5f2c7e0a");
  const profile = { ...TYPES[kind], durationMs, binary: `/usr/bin/${program.name}`, buildId, samples };
  const ownName = `${program.name}${service}`;
  return {
    pprof: encodeProfile(profile, (text) => text.replace(program.name, ownName)),
    total: sum(samples.map(({ values }) => values[1]!)),
  };
}

function readProgram(dir: string, name: string): Program {
  const read = (kind: Kind): Sample[] =>
    decodeSamples(gunzipSync(readFileSync(join(dir, `${name}-${kind}.pb.gz`))));
  const cpu = read("cpu");
  const heap = read("heap");
  const stacksThrough = new Map<Location, Stack[]>();
  for (const { stack } of cpu) {
    for (const location of stack) {
      const stacks = stacksThrough.get(location);
      if (stacks) stacks.push(stack);
      else stacksThrough.set(location, [stack]);
    }
  }
  return {
    name,
    stacksThrough,
    cpu: samplerOf(cpu, 0),
    allocated: samplerOf(heap, 1),
    inUse: samplerOf(heap, 3),
  };
}

/** Returns a function that draws samples in proportion to their values of one type. */
function samplerOf(samples: readonly Sample[], typeIndex: number): Sampler {
  let total = 0;
  const runningTotals = Float64Array.from(samples, ({ values }) => (total += values[typeIndex]!));
  return (random) => {
    const wanted = random.next() * total;
    let low = 0;
    let high = samples.length - 1;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (runningTotals[middle]! > wanted) high = middle;
      else low = middle + 1;
    }
    return samples[low]!;
  };
}

function drawCpu(program: Program, random: Random): Sample {
  const { stack, values } = program.cpu(random);
  // A stack that was recorded only once stands for those that the recording missed. Varying it
  // makes new stacks keep arriving, as they do from a real service.
  return { stack: values[0] === 1 ? varied(stack, program, random) : stack, values: [1, CPU_PERIOD_NANOS] };
}

/** Replaces the callees of one frame with those that it has in a random stack. */
function varied(stack: Stack, { stacksThrough }: Program, random: Random): Stack {
  const index = Math.floor(random.next() * Math.min(JOIN_DEPTH, stack.length));
  const frame = stack[index]!;
  const others = stacksThrough.get(frame)!;
  const other = others[Math.floor(random.next() * others.length)]!;
  return [...other.slice(0, other.indexOf(frame)), ...stack.slice(index)];
}

function drawHeap(program: Program, random: Random, isInUse: boolean): Sample {
  const { stack, values } = isInUse ? program.inUse(random) : program.allocated(random);
  const objectBytes = Math.ceil(values[1]! / values[0]!);
  const count = Math.ceil(HEAP_PERIOD_BYTES / objectBytes);
  const sizeBytes = count * objectBytes;
  return { stack, values: isInUse ? [0, 0, count, sizeBytes] : [count, sizeBytes, 0, 0] };
}
