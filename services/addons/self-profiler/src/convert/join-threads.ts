/**
 * Joins the profiles of all threads into one, in which the label `thread` tells them apart.
 *
 * V8 samples by wall time, so a thread that waits for work or for a processor gets as many samples
 * as a busy one. We therefore drop the idle samples, and make the others add up to the CPU time
 * that the operating system reports.
 */
import {
  cpuTime,
  memoryBytes,
  ParsedCallTree,
  parseRecording,
  ROOT,
  SamplesBuilder,
  type ParsedProfile,
  type ProfileKind,
} from "@hearth/formats";
import { stringAt } from "@hearth/symbols";

import type { CpuRecording, HeapRecording, Recording } from "../recording.ts";

/** V8's name for the samples of a thread that waits in the event loop. */
const IDLE = "(idle)";
/** The frame for a thread's CPU time beyond its samples, such as that of system calls. */
const UNSAMPLED = "(event loop)";
/** The frame for the threads without a profile: those of libuv and V8, and workers that ended. */
const OTHER_THREADS = "(other threads)";
const OTHER_ROLE = "other";

export function joinThreads(recording: Recording): ParsedProfile {
  const joined = new JoinedProfile();
  const kind = recording.name === "profile" ? addCpuTime(joined, recording) : addBytes(joined, recording);
  return {
    kind,
    labels: [],
    startUnixNanos: BigInt(recording.startUnixMs) * 1_000_000n,
    durationNanos: recording.durationMs * 1e6,
    tree: joined.tree,
    labelSets: [[], ...joined.roles.map((value) => [{ name: "thread", value }])],
    samples: joined.samples.build(),
  };
}

function addCpuTime(
  joined: JoinedProfile,
  { threads, cpuMicros, intervalMicros }: CpuRecording,
): ProfileKind {
  let otherMicros = cpuMicros;
  for (const thread of threads) {
    const busy = joined.read("cpuprofile", escapeNames(thread.json)).filter(({ leaf }) => leaf !== IDLE);
    const busyMicros = busy.reduce((sum, { value }) => sum + value, 0);
    // No function can have used the processor for longer than it was on the stack.
    const scale = busyMicros > thread.cpuMicros ? thread.cpuMicros / busyMicros : 1;
    for (const { stack, value } of busy) joined.add(thread.role, stack, value * scale);
    joined.add(thread.role, joined.stackOf(UNSAMPLED), thread.cpuMicros - busyMicros);
    otherMicros -= thread.cpuMicros;
  }
  joined.add(OTHER_ROLE, joined.stackOf(OTHER_THREADS), otherMicros);
  return { ...cpuTime(1000), period: intervalMicros * 1000 };
}

/**
 * V8 writes function names into its CPU profiles without JSON escaping, even the backslashes of a
 * frame named `RegExp: …`, so we escape them. The regular expression below can itself appear as
 * such a name. It requires a digit after `lineNumber`, so that it cannot match its own text.
 */
function escapeNames(json: string): string {
  return json.replaceAll(
    /"functionName":"(.*?)(","lineNumber":(?=-?\d)|$)/gsu,
    (all, name: string, end: string) => (end ? `"functionName":${JSON.stringify(name)},"lineNumber":` : all),
  );
}

function addBytes(joined: JoinedProfile, { name, threads }: HeapRecording): ProfileKind {
  for (const { role, json } of threads)
    for (const { stack, value } of joined.read("heapprofile", json)) joined.add(role, stack, value);
  return memoryBytes(name === "heap" ? "inuse_space" : "alloc_space");
}

interface Sample {
  /** A node of the joined tree. */
  readonly stack: number;
  /** The name of the stack's innermost function. */
  readonly leaf: string;
  /** Microseconds of wall time, or bytes. */
  readonly value: number;
}

class JoinedProfile {
  readonly tree = new ParsedCallTree();
  readonly samples = new SamplesBuilder();
  readonly roles: string[] = [];

  /** Adds the stacks of one thread to the tree, and returns its samples. */
  read(format: "cpuprofile" | "heapprofile", json: string): Sample[] {
    const [profile] = parseRecording(format, Buffer.from(json));
    if (profile === undefined) return [];
    const { nodes, frames, functions, strings } = profile.tree;
    const texts = strings.view();
    const copy = (id: number): number => this.tree.strings.internString(stringAt(texts, id));
    const copies = [{ stack: ROOT, leaf: "" }];
    // A parent always comes before its children.
    for (let node = 1; node < nodes.count; node++) {
      const frame = nodes.frame[node]!;
      const [name, file] = [functions.first[frames.first[frame]!]!, functions.second[frames.first[frame]!]!];
      const ownFrame = this.tree.frame(copy(name), copy(file), frames.second[frame]);
      const stack = this.tree.child(copies[nodes.parent[node]!]!.stack, ownFrame);
      copies.push({ stack, leaf: stringAt(texts, name) });
    }
    const { count, stack, values } = profile.samples;
    return Array.from({ length: count }, (_, i) => ({ ...copies[stack[i]!]!, value: values.at(-1)![i]! }));
  }

  /** Returns the stack that consists of a single made-up frame. */
  stackOf(name: string): number {
    return this.tree.child(ROOT, this.tree.frame(this.tree.strings.internString(name)));
  }

  /** Adds a sample, unless its value is 0 or negative. */
  add(role: string, stack: number, value: number): void {
    if (value <= 0) return;
    const labelSet = this.roles.indexOf(role) + 1 || this.roles.push(role);
    this.samples.add(this.samples.sample(stack, labelSet), value);
  }
}
