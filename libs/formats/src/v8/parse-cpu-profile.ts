import { CallTree, ROOT } from "../call-tree.ts";
import type { ParsedProfile, ParseOptions } from "../parsed-profile.ts";
import { Defects } from "../reading/defects.ts";
import { isNumber, isObject, JsonReader, type JsonObject } from "../reading/json.ts";
import { sampledCpuTime, withoutEmpty } from "../reading/profiles.ts";
import { SamplesBuilder } from "../samples-builder.ts";
import { profilesInTrace } from "./trace-profiles.ts";
import { V8NodeReader, type V8Node } from "./v8-nodes.ts";

const json = new JsonReader("cpuprofile");

/** V8's default sampling interval, which is assumed if a file has no times at all. */
const DEFAULT_INTERVAL_MICROS = 1000;

/**
 * Parses a CPU profile from Chrome or Node.js, or a DevTools trace that contains such profiles.
 * Each sample represents the time since the previous one.
 *
 * @throws {FormatError} if the file is malformed.
 */
export function parseCpuProfile(bytes: Uint8Array, options: ParseOptions): ParsedProfile[] {
  const reader = new CpuProfileReader();
  for (const profile of profilesIn(json.parse(bytes))) reader.read(profile);
  reader.defects.report(options);
  return withoutEmpty([
    { kind: sampledCpuTime(1000), labels: [], tree: reader.tree, samples: reader.samples.build() },
  ]);
}

function profilesIn(document: unknown): JsonObject[] {
  if (Array.isArray(document)) return profilesInTrace(document, json);
  const { traceEvents, profile } = json.object(document, "the document");
  if (traceEvents !== undefined) return profilesInTrace(json.array(traceEvents, "traceEvents"), json);
  // The inspector protocol wraps its result in `profile`.
  return [json.object(profile ?? document, "profile")];
}

class CpuProfileReader {
  readonly tree = new CallTree();
  readonly samples = new SamplesBuilder(2);
  readonly defects = new Defects({ format: "cpuprofile", positionName: "sample" });
  readonly #nodes = new V8NodeReader(json, this.tree);
  #unknownStack: number | undefined;

  read(profile: JsonObject): void {
    const { head, nodes: list, samples } = profile;
    if (isObject(head) && "selfSize" in head)
      throw json.error("this is a heap profile; use format=heapprofile");
    const nodes = head === undefined ? this.#nodes.readList(list) : this.#nodes.readNested(head);
    const ids = json.array(samples ?? [], "samples");
    if (ids.length > 0) this.#readSamples(profile, nodes, ids);
    else this.#readHitCounts(profile, nodes);
  }

  #readSamples(profile: JsonObject, nodes: readonly V8Node[], ids: readonly unknown[]): void {
    const stacks = new Map<unknown, number>(nodes.map(({ id, stack }) => [id, stack]));
    const deltas = timeDeltasOf(profile, ids.length);
    const meanMicros = meanIntervalMicros(profile, ids.length);
    if (deltas.length > 0 && deltas.length < ids.length)
      this.defects.add("the list of times is too short, so the average interval was used", deltas.length);
    // V8 may record samples out of order, which makes a delta negative. Such a sample gets no time,
    // and we deduct the negative amount from the following samples to keep the total correct.
    let balanceMicros = 0;
    for (let index = 0; index < ids.length; index++) {
      balanceMicros = Math.min(balanceMicros, 0) + (deltas[index] ?? meanMicros);
      this.#add(stacks.get(ids[index]) ?? this.#unknown(index), 1, Math.max(balanceMicros, 0));
    }
  }

  #readHitCounts(profile: JsonObject, nodes: readonly V8Node[]): void {
    const total = nodes.reduce((sum, node) => sum + this.#nodes.weight(node, "hitCount"), 0);
    const meanMicros = meanIntervalMicros(profile, total);
    for (const node of nodes) {
      const count = this.#nodes.weight(node, "hitCount");
      if (count > 0) this.#add(node.stack, count, count * meanMicros);
    }
  }

  #unknown(sampleIndex: number): number {
    const { tree } = this;
    this.defects.add("samples of missing nodes are shown as (unknown)", sampleIndex);
    return (this.#unknownStack ??= tree.child(ROOT, tree.frame(tree.strings.internString("(unknown)"))));
  }

  #add(stack: number, count: number, micros: number): void {
    const sample = this.samples.sample(stack);
    this.samples.add(sample, count, 0);
    this.samples.add(sample, micros, 1);
  }
}

/** Returns the microseconds before each sample, or an empty list if the file has no times. */
function timeDeltasOf({ timeDeltas, timestamps }: JsonObject, sampleCount: number): readonly number[] {
  if (timeDeltas !== undefined) return numbers(timeDeltas, "timeDeltas");
  const times = numbers(timestamps, "timestamps");
  const deltas = times.slice(1).map((time, index) => time - (times[index] ?? time));
  // Unless there is an extra timestamp for the start, we estimate the first interval by repeating
  // the second. We cannot use `startTime`, because the old files that have `timestamps` often round
  // it to whole seconds.
  if (times.length <= sampleCount && deltas[0] !== undefined) deltas.unshift(Math.max(deltas[0], 0));
  return deltas;
}

function meanIntervalMicros({ head, startTime, endTime }: JsonObject, sampleCount: number): number {
  if (!isNumber(startTime) || !isNumber(endTime) || endTime <= startTime) return DEFAULT_INTERVAL_MICROS;
  const microsPerUnit = head === undefined ? 1 : 1e6;
  return ((endTime - startTime) * microsPerUnit) / Math.max(sampleCount, 1);
}

function numbers(value: unknown, path: string): readonly number[] {
  const list = json.array(value ?? [], path);
  if (list.every(isNumber)) return list;
  const index = list.findIndex((item) => !isNumber(item));
  throw json.unexpected(list[index], `${path}[${index}]`, "a number");
}
