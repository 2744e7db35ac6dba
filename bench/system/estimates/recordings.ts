/** Pushes recorded profiles as those of many pods. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";

import { measurementsOf, ParsedCallTree, parseRecording, readProfileFile, toPprof } from "@hearth/formats";
import { seededRandom } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { PrefixTree } from "@hearth/symbols";
import { buildPprof } from "@hearth/testing";

import { ask } from "../aging/ask.ts";
import { textsOf } from "../aging/next-release.ts";

export const PODS = 32;
export const LENGTH_MS = 2 * HOUR_MS;
/** Minutes of samples are spread over hours, so each must stand for more time than it did. */
export const SAMPLE_NANOS = 100_000_000;

const HEAP_TYPES = ["alloc_space", "inuse_space"];
const CPU_PROFILES = 4 * PODS;
const GROWING_SHARE = 0.05;

interface Frame {
  readonly name: string;
  readonly file: string;
  readonly line: number;
}

interface Sample {
  readonly stack: readonly Frame[];
  readonly values: readonly number[];
}

interface Target {
  readonly url: string;
  readonly startMs: number;
}

/**
 * Pushes the service `javac` as version 1, and again as version 2, in which one function costs half
 * as much more. Returns the name of that function.
 */
export async function pushJavac(folder: string, target: Target): Promise<string> {
  const random = seededRandom(1);
  const { tree, stacks } = cpuSamplesIn(folder);
  // Each recording compiles another file, so halves of them would really differ.
  for (let i = stacks.length - 1; i > 0; i--) {
    const other = Math.floor(random.next() * (i + 1));
    [stacks[i], stacks[other]] = [stacks[other]!, stacks[i]!];
  }
  const grown = growingFunction(tree, stacks.slice(0, 10_000));
  const isGrown = nodesWith(grown, tree);
  const cpu = { type: "cpu", unit: "nanoseconds" };
  const kind = { name: "process_cpu", sampleTypes: [cpu], periodType: cpu, period: SAMPLE_NANOS };
  const count = Math.floor(stacks.length / CPU_PROFILES);
  const zeros = new Uint32Array(count);
  for (let number = 0; number < CPU_PROFILES; number++) {
    const stack = Uint32Array.from(stacks.slice(number * count, (number + 1) * count));
    const pushes = Object.entries({ 1: 0, 2: 0.5 }).map(([version, growth]) => {
      const values = Float64Array.from(
        stack,
        (node) => (isGrown[node] && random.next() < growth ? 2 : 1) * SAMPLE_NANOS,
      );
      const samples = { count, stack, labelSet: zeros, offsetMs: zeros, values: [values] };
      const [pprof] = toPprof({ ...timesOf(number, CPU_PROFILES, target), kind, labels: [], tree, samples });
      return push(pprof!, { __name__: kind.name, service_name: "javac", version }, number, target);
    });
    await Promise.all(pushes);
  }
  console.log(`pushed ${count * CPU_PROFILES} samples of javac`);
  return grown;
}

export async function pushHeap(folder: string, target: Target): Promise<void> {
  const paths = pathsIn(folder);
  const labels = { __name__: "memory", __delta__: "false", service_name: "heap", version: "1" };
  const sampleTypes = HEAP_TYPES.map((type) => [type, "bytes"] as const);
  for (const [number, path] of paths.entries()) {
    const { startUnixNanos: timeNanos, durationNanos } = timesOf(number, paths.length, target);
    const samples = heapSamplesIn(path);
    await push(
      buildPprof({ sampleTypes, periodType: ["space", "bytes"], samples, timeNanos, durationNanos }),
      labels,
      number,
      target,
    );
  }
}

function timesOf(
  number: number,
  count: number,
  { startMs }: Target,
): { startUnixNanos: bigint; durationNanos: number } {
  const stepMs = Math.floor(LENGTH_MS / count);
  return {
    startUnixNanos: BigInt(startMs + number * stepMs) * 1_000_000n,
    durationNanos: PODS * stepMs * 1e6,
  };
}

/** The pods take turns. */
async function push(
  pprof: Uint8Array,
  own: Readonly<Record<string, string>>,
  number: number,
  { url }: Target,
): Promise<void> {
  const all = { ...own, pod: `pod-${number % PODS}`, region: `region-${number % 4}` };
  const labels = Object.entries(all).map(([name, value]) => ({ name, value }));
  const rawProfile = gzipSync(pprof, { level: 1 }).toString("base64");
  await ask(url, ["push.v1.PusherService/Push", { series: [{ labels, samples: [{ rawProfile }] }] }]);
}

/** Returns the function of javac whose total is nearest to {@link GROWING_SHARE}. */
function growingFunction(tree: ParsedCallTree, stacks: readonly number[]): string {
  const totals = new Map<string, number>();
  for (const stack of stacks)
    for (const name of new Set(tree.namesOf(stack))) totals.set(name, (totals.get(name) ?? 0) + 1);
  const distanceOf = (name: string): number => Math.abs(totals.get(name)! / stacks.length - GROWING_SHARE);
  return [...totals.keys()]
    .filter((name) => name.includes("javac"))
    .sort((a, b) => distanceOf(a) - distanceOf(b))[0]!;
}

/** Joins the recordings in a folder, and returns the stack of each sample. */
function cpuSamplesIn(folder: string): { tree: ParsedCallTree; stacks: number[] } {
  const tree = new ParsedCallTree();
  const stacks: number[] = [];
  for (const path of pathsIn(folder)) {
    for (const { kind, samples, tree: own } of parseRecording("jfr", readFileSync(path))) {
      const texts = textsOf(own.strings.view()).map((text) => tree.strings.internString(text));
      const frameOf = own.frames.first
        .subarray(0, own.frames.count)
        .map((fn, i) => tree.frame(texts[own.functions.first[fn]!]!, 0, own.frames.second[i]));
      const nodeOf = new Uint32Array(own.nodes.count);
      for (let i = 1; i < nodeOf.length; i++)
        nodeOf[i] = tree.nodes.child(nodeOf[own.nodes.parent[i]!]!, frameOf[own.nodes.frame[i]!]!);
      for (let i = 0; i < samples.count; i++)
        for (let left = samples.values[0]![i]!; left > 0; left -= kind.period!)
          stacks.push(nodeOf[samples.stack[i]!]!);
    }
  }
  return { tree, stacks };
}

/** Returns a 1 for each stack that has the function. */
function nodesWith(name: string, { strings, functions, frames, nodes }: ParsedCallTree): Uint8Array {
  const wanted = strings.internString(name);
  const marks = new Uint8Array(nodes.count);
  for (let node = 1; node < nodes.count; node++)
    marks[node] =
      marks[nodes.parent[node]!]! || Number(functions.first[frames.first[nodes.frame[node]!]!] === wanted);
  return marks;
}

function heapSamplesIn(path: string): Sample[] {
  const content = gunzipSync(readFileSync(path));
  const [functions, frames] = [new Numbering<Omit<Frame, "line">>(), new Numbering<Frame>()];
  const tree = new PrefixTree();
  const valuesOf = new Map<number, number[]>();
  for (const measurement of measurementsOf(readProfileFile(content).parts)) {
    const column = HEAP_TYPES.indexOf(measurement.type);
    if (column < 0) continue;
    measurement.addTo({
      name: (name, file) => functions.numberOf(name, () => ({ name, file })),
      child: (parent, name, line) =>
        tree.child(
          parent,
          frames.numberOf(2 ** 16 * name + line, () => ({ ...functions.all[name]!, line })),
        ),
      addSelf(node, value) {
        if (!valuesOf.has(node)) valuesOf.set(node, [0, 0]);
        valuesOf.get(node)![column]! += value;
      },
    });
  }
  return Array.from(valuesOf, ([node, values]) => {
    const stack: Frame[] = [];
    for (let at = node; at !== 0; at = tree.parent[at]!) stack.push(frames.all[tree.frame[at]!]!);
    return { stack, values };
  });
}

function pathsIn(folder: string): string[] {
  return readdirSync(folder)
    .sort()
    .map((name) => join(folder, name));
}

class Numbering<T> {
  readonly all: T[] = [];
  readonly #numbers = new Map<string | number, number>();

  numberOf(key: string | number, make: () => T): number {
    if (!this.#numbers.has(key)) this.#numbers.set(key, this.all.push(make()) - 1);
    return this.#numbers.get(key)!;
  }
}
