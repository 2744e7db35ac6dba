import type { ChunkProfiles } from "./chunk-profiles.ts";
import { ChunkReader } from "./chunk-reader.ts";
import { HEADER_BYTES, type Chunk } from "./chunks.ts";
import { ConstantPools, type Getter } from "./constant-pools.ts";
import type { DamageLog } from "./damage-log.ts";
import type { EventLabels } from "./event-labels.ts";
import { rulesFor, type EventRule } from "./event-rules.ts";
import type { JfrType, MetadataReader } from "./metadata.ts";
import { Settings } from "./settings.ts";
import { stackDecoder } from "./stack-traces.ts";
import { Struct } from "./struct.ts";

/** IDs 0 and 1 are reserved for metadata and checkpoints. */
const FIRST_EVENT_ID = 2;
/** A class that is loaded twice is declared twice, but only a corrupt chunk has this many types. */
const MAX_READ_TYPES = 100;
const NO_STACK = -1;
const UNITS_PER_NANO = new Map([
  ["NANOSECONDS", 1],
  ["MICROSECONDS", 1e-3],
  ["MILLISECONDS", 1e-6],
  ["SECONDS", 1e-9],
]);

/** The state that all chunks of a recording share. */
export interface RecordingContext {
  readonly metadata: MetadataReader;
  readonly labels: EventLabels;
  readonly damage: DamageLog;
  readonly statedIntervalNanos: number | undefined;
  readonly keepGeneratedNames: boolean;
}

interface Handler {
  readonly event: Struct;
  /** Called after each event has been read into {@link event}. */
  readonly handle: () => void;
}

/** Reads the events in one chunk. All methods throw `DamageError` if the chunk is corrupt. */
export class ChunkEvents {
  /** The names of the event types that have been seen so far. */
  readonly typeNames = new Set<string>();
  /** The number of samples that were skipped because they have no stack trace. */
  withoutStackCount = 0;
  readonly #chunk: Chunk;
  readonly #recording: RecordingContext;
  readonly #types: ReadonlyMap<number, JfrType>;
  readonly #pools: ConstantPools;
  #lookUpStack: ((low: number, high: number) => number) | undefined;

  constructor(chunk: Chunk, recording: RecordingContext) {
    this.#chunk = chunk;
    this.#recording = recording;
    this.#types = recording.metadata.read(new ChunkReader(chunk), chunk.metadataOffset);
    this.#pools = new ConstantPools(chunk, this.#types, recording.damage);
  }

  /**
   * Returns the chunk's settings, if it has any. This takes a pass of its own, because settings may
   * come after the samples that they apply to.
   */
  readSettings(): Settings | undefined {
    let found: Settings | undefined;
    this.#scan((type) => {
      this.typeNames.add(type.name);
      if (type.name !== "jdk.ActiveSetting") return undefined;
      const settings = (found ??= new Settings());
      const event = new Struct(type);
      const id = event.slot("id");
      const name = this.#pools.textGetter(event, "name");
      const value = this.#pools.textGetter(event, "value");
      const handle = (): void =>
        settings.set({ eventType: this.#types.get(event.long(id))?.name ?? "", name: name() }, value);
      return { event, handle };
    });
    return found;
  }

  readSamples(settings: Settings, profiles: ChunkProfiles): void {
    this.#scan((type) => {
      const rules = rulesFor(type.name, settings, this.#recording.statedIntervalNanos);
      if (rules.length === 0) return undefined;
      const event = new Struct(type);
      const adders = rules.map((rule) => this.#adder(event, rule, settings, profiles));
      return { event, handle: adders.length === 1 ? adders[0]! : () => adders.forEach((add) => add()) };
    });
  }

  /** Visits all events up to the first damaged one. Events without a handler are skipped by size. */
  #scan(handlerOf: (type: JfrType) => Handler | undefined): void {
    const reader = new ChunkReader(this.#chunk);
    const handlers = new Map<number, Handler | null>();
    let handlerCount = 0;
    const handlerFor = (id: number): Handler | undefined => {
      const known = handlers.get(id);
      if (known !== undefined) return known ?? undefined;
      const type = this.#types.get(id);
      if (type === undefined || id < FIRST_EVENT_ID) return undefined;
      const handler = handlerOf(type);
      if (handler && ++handlerCount > MAX_READ_TYPES) throw reader.damaged("event types are declared repeatedly");
      handlers.set(id, handler ?? null);
      return handler;
    };
    this.#recording.damage.contain(() => visitEvents(reader, handlerFor));
  }

  /** Returns a function that adds the current event to the rule's profile. */
  #adder(event: Struct, rule: EventRule, settings: Settings, profiles: ChunkProfiles): () => void {
    const { acceptsState, intervalNanos = 1, isSnapshot = false } = rule;
    const samples = profiles.samplesFor(rule, settings.event);
    const isAccepted = this.#stateGetter(event, acceptsState);
    const stack = this.#stackGetter(event, profiles);
    const labelSet = this.#recording.labels.getter(event);
    const offsetMs = profiles.clockOf(this.#chunk);
    const startTime = event.slot("startTime");
    const weights = rule.weights.map((fields) => fields.map((name) => this.#weightGetter(event, name)));
    return () => {
      if (!isAccepted()) return;
      const node = stack();
      if (node === NO_STACK) {
        this.withoutStackCount++;
        return;
      }
      const sample = samples.sample(node, labelSet(), isSnapshot ? 0 : offsetMs(event.long(startTime)));
      for (let type = 0; type < weights.length; type++) {
        let value = intervalNanos;
        for (const factor of weights[type]!) value *= factor();
        // JFR uses negative numbers for values that are unknown.
        if (value > 0) samples.add(sample, value, type);
      }
    };
  }

  #stateGetter(event: Struct, accepts: EventRule["acceptsState"]): Getter<boolean> {
    if (accepts === undefined) return () => true;
    return this.#pools.getter(event, "state", accepts(""), (type) => {
      const decode = this.#pools.textDecoder(type);
      return (reader) => accepts(decode(reader));
    });
  }

  #stackGetter(event: Struct, { tree }: ChunkProfiles): Getter<number> {
    const slot = event.slot("stackTrace");
    const field = event.fields[slot];
    if (field === undefined || !field.isConstant) return () => NO_STACK;
    const context = { pools: this.#pools, chunkBytes: this.#chunk.bytes.length, tree, keepGeneratedNames: this.#recording.keepGeneratedNames };
    const lookUp = (this.#lookUpStack ??= this.#pools.lookup(field.type, NO_STACK, stackDecoder(field.type, context)));
    return () => lookUp(event.low[slot]!, event.high[slot]!);
  }

  /** Returns a getter for a numeric field. Durations are converted to nanoseconds. */
  #weightGetter(event: Struct, name: string): Getter<number> {
    const slot = event.slot(name);
    const field = event.fields[slot];
    // Older profilers do not batch samples, and have no field for the size of a batch.
    if (field === undefined && (name === "samples" || name === "weight")) return () => 1;
    const value = event.numberGetter(slot);
    const unit = field?.timespanUnit ?? (name === "duration" ? "TICKS" : undefined);
    if (unit === undefined) return value;
    const unitsPerNano = UNITS_PER_NANO.get(unit) ?? this.#chunk.ticksPerNano;
    return () => Math.floor(value() / unitsPerNano);
  }
}

function visitEvents(reader: ChunkReader, handlerFor: (typeId: number) => Handler | undefined): void {
  let lastId = 0;
  let handler: Handler | undefined;
  for (let offset = HEADER_BYTES; offset < reader.bytes.length; ) {
    offset = reader.openEvent(offset);
    const id = reader.long();
    if (id !== lastId) handler = handlerFor((lastId = id));
    if (handler === undefined) continue;
    handler.event.read(reader);
    reader.checkEnd(offset);
    handler.handle();
  }
}
