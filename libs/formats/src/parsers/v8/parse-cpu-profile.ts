import { shorten } from "@hearth/errors";
import { senderOfCpuProfile, type Sender } from "@hearth/labels/senders";
import { ParsedCallTree, ROOT } from "../../parsed/parsed-call-tree.ts";
import type { ParsedProfile, ParseOptions } from "../../parsed/parsed-profile.ts";
import { MAX_PROFILES, sampledCpuTime, withoutEmpty } from "../../parsed/profile-kinds.ts";
import { SamplesBuilder } from "../../parsed/samples-builder.ts";
import { Defects } from "../../reading/defects.ts";
import { isNumber, isObject, JsonReader, type JsonObject } from "../../reading/json.ts";
import { V8NodeReader, type V8Node } from "./v8-nodes.ts";

const json = new JsonReader("cpuprofile");

/** V8's default sampling interval, which is assumed if a file has no times at all. */
const DEFAULT_INTERVAL_MICROS = 1000;
/** A gap between two samples includes a wait if it is this many times as long as the usual one. */
const MIN_WAIT_FACTOR = 2;
/**
 * In a quiet program, most gaps are waits. So we look for the usual gap among those that are at most
 * four times as long as the one at this quantile.
 */
const SHORT_GAP_QUANTILE = 0.01;

/**
 * Parses a CPU profile from Chrome, Node.js, Deno or Bun, or a DevTools trace that contains such profiles.
 * Each sample represents the time until the next one, as in DevTools and speedscope. The time
 * before the first sample belongs to no function: V8 spends it on registering the existing code.
 *
 * @throws {FormatError} if the file is malformed.
 */
export function parseCpuProfile(bytes: Uint8Array, options: ParseOptions): ParsedProfile[] {
  const reader = new CpuProfileReader();
  const profiles = profilesIn(json.parse(bytes));
  for (const profile of profiles) reader.read(profile);
  reader.defects.report(options);
  return withoutEmpty([
    {
      // Our values are microseconds, of 1000 nanoseconds each.
      kind: sampledCpuTime(1000),
      labels: [],
      durationNanos: reader.durationMicros * 1000,
      sender: reader.sender,
      tree: reader.tree,
      samples: reader.samples.build(),
      clockReading: clockReadingOf(profiles[0]),
    },
  ]);
}

function profilesIn(document: unknown): JsonObject[] {
  if (Array.isArray(document)) return profilesInTrace(document, json);
  const { traceEvents, profile } = json.object(document, "the document");
  if (traceEvents !== undefined) return profilesInTrace(json.array(traceEvents, "traceEvents"), json);
  // The inspector protocol wraps its result in `profile`.
  return [json.object(profile ?? document, "profile")];
}

/** The samples and the microseconds that each node has itself. */
interface NodeCosts {
  readonly counts: Float64Array;
  readonly micros: Float64Array;
}

class CpuProfileReader {
  readonly tree = new ParsedCallTree();
  readonly samples = new SamplesBuilder(2);
  readonly defects = new Defects({ format: "cpuprofile", positionName: "sample" });
  /** The length of the longest thread. The threads of a trace run side by side. */
  durationMicros = 0;
  sender: Sender | undefined;
  readonly #nodes = new V8NodeReader(json, this.tree);
  #unknownStack: number | undefined;

  read(profile: JsonObject): void {
    const { head, nodes: list, samples } = profile;
    if (isObject(head) && "selfSize" in head) throw json.error("this is a heap profile");
    const nodes = head === undefined ? this.#nodes.readList(list) : this.#nodes.readNested(head);
    const ids = json.array(samples ?? [], "samples");
    const { startTime } = profile;
    this.sender = senderOfCpuProfile({
      startMicros: isNumber(startTime) ? startTime : 0,
      hasFrame: (wanted) => nodes.some(({ name }) => name === wanted),
    });
    const costs =
      ids.length > 0 ? this.#readSamples(profile, nodes, ids) : this.#readHitCounts(profile, nodes);
    let sampledMicros = 0;
    for (const [index, node] of nodes.entries()) {
      this.#addByLine(node, costs.counts[index]!, costs.micros[index]!);
      sampledMicros += costs.micros[index]!;
    }
    this.durationMicros = Math.max(this.durationMicros, lengthMicros(profile), sampledMicros);
  }

  #readSamples(profile: JsonObject, nodes: readonly V8Node[], ids: readonly unknown[]): NodeCosts {
    const indexes = new Map<unknown, number>(nodes.map(({ id }, index) => [id, index]));
    const costs = { counts: new Float64Array(nodes.length), micros: new Float64Array(nodes.length) };
    const { deltas: gaps, lastMicros } = intervalsOf(profile, ids.length);
    const deltas = this.sender?.pausesWhenIdle ? withoutWaits(gaps) : gaps;
    const meanMicros =
      deltas.length > 0 ? Math.max(0, sum(deltas) / deltas.length) : fallbackMicros(profile, ids.length);
    if (deltas.length > 0 && deltas.length < ids.length - 1)
      this.defects.add("the list of times is too short, so the average interval was used", deltas.length);
    // V8 may record samples out of order, which makes a delta negative. Such a sample gets no time,
    // and we deduct the negative amount from the following samples to keep the total correct.
    let balanceMicros = 0;
    for (let index = 0; index < ids.length; index++) {
      // Stopping the profiler takes time too, so the last sample gets at most an average interval.
      const estimateMicros = index === ids.length - 1 ? Math.min(meanMicros, lastMicros) : meanMicros;
      balanceMicros = Math.min(balanceMicros, 0) + (deltas[index] ?? estimateMicros);
      const [node, micros] = [indexes.get(ids[index]), Math.max(balanceMicros, 0)];
      if (node === undefined) this.#add(this.#unknown(index), 1, micros);
      else {
        costs.counts[node]!++;
        costs.micros[node]! += micros;
      }
    }
    return costs;
  }

  #readHitCounts(profile: JsonObject, nodes: readonly V8Node[]): NodeCosts {
    const counts = Float64Array.from(nodes, (node) => this.#nodes.weight(node, "hitCount"));
    const meanMicros = meanIntervalMicros(
      profile,
      counts.reduce((total, count) => total + count, 0),
    );
    return { counts, micros: counts.map((count) => count * meanMicros) };
  }

  /** Divides a node's own cost among its lines, in proportion to their ticks. */
  #addByLine(node: V8Node, count: number, micros: number): void {
    if (count === 0) return;
    const lines = this.#nodes.readLines(node);
    const totalTicks = sum(lines.map(({ ticks }) => ticks));
    if (totalTicks === 0) return this.#add(node.stack, count, micros);
    // Rounding the running sums keeps the parts whole, and their total exact.
    let done = { ticks: 0, count: 0, micros: 0 };
    for (const line of lines) {
      const ticks = done.ticks + line.ticks;
      const share = (value: number): number =>
        ticks === totalTicks ? value : Math.floor((value * ticks) / totalTicks);
      const next = { ticks, count: share(count), micros: share(micros) };
      this.#add(line.stack, next.count - done.count, next.micros - done.micros);
      done = next;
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

/**
 * Returns the microseconds from each sample to the next, as far as the file has them, and from the
 * last sample to the end of the recording.
 */
function intervalsOf(
  { timeDeltas, timestamps, startTime, endTime }: JsonObject,
  sampleCount: number,
): { readonly deltas: readonly number[]; readonly lastMicros: number } {
  if (timeDeltas === undefined) {
    const times = numbers(timestamps, "timestamps").slice(0, sampleCount + 1);
    const deltas = times.slice(1).map((time, index) => time - (times[index] ?? time));
    return { deltas, lastMicros: Infinity };
  }
  const before = numbers(timeDeltas, "timeDeltas").slice(0, sampleCount);
  const hasEnd = isNumber(startTime) && isNumber(endTime) && endTime >= startTime + sum(before);
  return { deltas: before.slice(1), lastMicros: hasEnd ? endTime - startTime - sum(before) : Infinity };
}

/** Replaces each gap that includes a wait with the average of the others. */
function withoutWaits(gaps: readonly number[]): readonly number[] {
  const sorted = Float64Array.from(gaps.filter((gap) => gap > 0)).sort();
  const shortMicros = sorted[Math.floor(SHORT_GAP_QUANTILE * sorted.length)];
  if (shortMicros === undefined) return gaps;
  const short = sorted.filter((gap) => gap <= MIN_WAIT_FACTOR ** 2 * shortMicros);
  const longestMicros = MIN_WAIT_FACTOR * short[(short.length - 1) >> 1]!;
  const usual = sorted.filter((gap) => gap <= longestMicros);
  const meanMicros = usual.reduce((total, gap) => total + gap) / usual.length;
  return gaps.map((gap) => (gap > longestMicros ? meanMicros : gap));
}

/** Estimates the interval between samples if the file has no time deltas for them. */
function fallbackMicros(profile: JsonObject, sampleCount: number): number {
  return sampleCount === 1 ? DEFAULT_INTERVAL_MICROS : meanIntervalMicros(profile, sampleCount);
}

function clockReadingOf({ startTime, head }: JsonObject = {}): string | undefined {
  // The old form with `head` often rounds the time to whole seconds.
  return head === undefined && isNumber(startTime) && startTime > 0 ? String(startTime) : undefined;
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

function meanIntervalMicros(profile: JsonObject, sampleCount: number): number {
  return lengthMicros(profile) / Math.max(sampleCount, 1) || DEFAULT_INTERVAL_MICROS;
}

/** Returns the length that a profile states, or 0. */
function lengthMicros({ head, startTime, endTime }: JsonObject): number {
  if (!isNumber(startTime) || !isNumber(endTime) || endTime <= startTime) return 0;
  // The old form of the file, which has `head`, states its times in seconds.
  return (endTime - startTime) * (head === undefined ? 1 : 1e6);
}

function numbers(value: unknown, path: string): readonly number[] {
  const list = json.array(value ?? [], path);
  if (list.every(isNumber)) return list;
  const index = list.findIndex((item) => !isNumber(item));
  throw json.unexpected(list[index], `${path}[${index}]`, "a number");
}

type ChunkedProfile = Record<"nodes" | "samples" | "timeDeltas", unknown[]>;

/** Extracts each thread's CPU profile from a trace saved by the Performance panel of DevTools. */
function profilesInTrace(events: readonly unknown[], json: JsonReader): JsonObject[] {
  const whole: JsonObject[] = [];
  const chunked = new Map<string, ChunkedProfile>();
  for (const [index, event] of events.entries()) {
    const { name, pid, id, args } = fieldsOf(event);
    const { cpuProfile, timeDeltas } = fieldsOf(fieldsOf(args)["data"]);
    if (name === "CpuProfile" && isObject(cpuProfile)) whole.push(cpuProfile);
    if (name === "ProfileChunk") {
      const key = `${idText(pid)} ${idText(id)}`;
      const profile = chunked.get(key) ?? { nodes: [], samples: [], timeDeltas: [] };
      chunked.set(key, profile);
      const chunk: JsonObject = { ...fieldsOf(cpuProfile), timeDeltas };
      for (const [field, list] of Object.entries(profile))
        for (const item of json.array(chunk[field] ?? [], `${field} of traceEvents[${index}]`))
          list.push(item);
    }
    if (whole.length + chunked.size > MAX_PROFILES)
      throw json.error(
        `too many profiles: limit=${MAX_PROFILES} (not configurable)`,
        "record for a shorter time",
      );
  }
  if (whole.length + chunked.size === 0)
    throw json.error("the trace contains no CPU profile", "record it with JavaScript samples enabled");
  // A trace with both `ProfileChunk` and `CpuProfile` events contains the same samples twice, so we
  // use only the chunks.
  return chunked.size > 0 ? [...chunked.values()] : whole;
}

function fieldsOf(value: unknown): JsonObject {
  return isObject(value) ? value : {};
}

function idText(id: unknown): string {
  return typeof id === "string" || typeof id === "number" ? shorten(String(id)) : "";
}
