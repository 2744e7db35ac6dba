import type { SamplesBuilder } from "../samples-builder.ts";
import type { TimeSlices } from "./chunk-profiles.ts";
import type { Chunk } from "./chunks.ts";
import type { Getter } from "./constant-pools.ts";
import type { EventRule } from "./event-rules.ts";
import { RecentIds } from "./recent-ids.ts";
import type { Struct } from "./struct.ts";

export const NO_STACK = -1;
/** A rough average, used only to size a cache. */
const BYTES_PER_HOT_SAMPLE = 1000;
const UNITS_PER_NANO = new Map([
  ["NANOSECONDS", 1],
  ["MICROSECONDS", 1e-3],
  ["MILLISECONDS", 1e-6],
  ["SECONDS", 1e-9],
]);
/**
 * The fields that say how many samples one event stands for. Older profilers write one event per
 * sample and omit these fields, so a missing field counts as 1.
 */
const OPTIONAL_FIELDS = new Set(["samples", "weight"]);
const floatBits = new DataView(new ArrayBuffer(4));

/** Says where samples go, and how to resolve the current event's fields. */
export interface SampleContext {
  readonly chunk: Chunk;
  readonly samples: SamplesBuilder;
  readonly slices: TimeSlices;
  readonly isAccepted: Getter<boolean> | undefined;
  /** Returns a node in the call tree, or {@link NO_STACK}. */
  readonly stack: Getter<number>;
  readonly labelSet: Getter<number> | undefined;
}

/** A numeric field that contributes to a sample's value. */
interface Factor {
  readonly slot: number;
  readonly isFloat: boolean;
  /** For a duration, the number of its units in a nanosecond. Otherwise 1. */
  readonly divisor: number;
}

/** Turns events of one type into the samples of one profile. */
export class SampleCollector {
  withoutStackCount = 0;
  readonly #event: Struct;
  readonly #context: SampleContext;
  readonly #stackSlot: number;
  readonly #timeSlot: number;
  readonly #lastSlice: number;
  readonly #scale: number;
  readonly #factors: readonly (readonly Factor[])[];
  /**
   * Caches sample indexes. The key is the two halves of a stack's ID, and a third number that
   * combines the label set with the time slice.
   */
  readonly #recent: RecentIds;

  constructor(event: Struct, rule: EventRule, context: SampleContext) {
    const { chunk, samples, slices, stack } = context;
    this.#event = event;
    this.#context = context;
    this.#stackSlot = event.slot("stackTrace");
    this.#timeSlot = event.slot("startTime");
    this.#lastSlice = rule.isSnapshot === true ? 0 : slices.count - 1;
    this.#scale = rule.intervalNanos ?? 1;
    this.#factors = rule.weights.map((names) => names.flatMap((name) => factorOf(event, name, chunk) ?? []));
    this.#recent = new RecentIds(chunk.bytes.length / BYTES_PER_HOT_SAMPLE, (_low, _high, combined) => {
      const node = stack();
      if (node === NO_STACK) return NO_STACK;
      return samples.sample(
        node,
        Math.floor(combined / slices.count),
        (combined % slices.count) * slices.sliceMs,
      );
    });
  }

  /** Adds the event that was read last. */
  consume(): void {
    const event = this.#event;
    const { samples, slices, isAccepted, labelSet } = this.#context;
    if (isAccepted?.() === false) return;
    const position = (event.long(this.#timeSlot) - slices.originTicks) * slices.slicesPerTick;
    const slice = position >= this.#lastSlice ? this.#lastSlice : position > 0 ? position | 0 : 0;
    const combined = (labelSet?.() ?? 0) * slices.count + slice;
    const sample = this.#recent.get(event.low[this.#stackSlot]!, event.high[this.#stackSlot]!, combined);
    if (sample === NO_STACK) {
      this.withoutStackCount++;
      return;
    }
    for (let type = 0; type < this.#factors.length; type++) {
      const factors = this.#factors[type]!;
      let value = this.#scale;
      for (let index = 0; index < factors.length; index++) value *= valueOf(event, factors[index]!);
      // JFR uses negative numbers for values that are unknown.
      if (value > 0) samples.add(sample, value, type);
    }
  }
}

function factorOf(event: Struct, name: string, { ticksPerNano }: Chunk): Factor | undefined {
  const slot = event.slot(name);
  const field = event.fields[slot];
  if (field === undefined && OPTIONAL_FIELDS.has(name)) return undefined;
  const unit = field?.timespanUnit ?? (name === "duration" ? "TICKS" : "NANOSECONDS");
  return { slot, isFloat: field?.type.name === "float", divisor: UNITS_PER_NANO.get(unit) ?? ticksPerNano };
}

function valueOf(event: Struct, { slot, isFloat, divisor }: Factor): number {
  if (!isFloat) return divisor === 1 ? event.long(slot) : Math.floor(event.long(slot) / divisor);
  floatBits.setInt32(0, event.low[slot]!);
  return floatBits.getFloat32(0);
}
