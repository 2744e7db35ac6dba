import { ChunkReader } from "./chunk-reader.ts";
import { HEADER_BYTES, type Chunk } from "./chunks.ts";
import type { JfrType } from "./metadata.ts";
import type { Struct } from "./struct.ts";

/** IDs 0 and 1 are reserved for metadata and checkpoints. */
const FIRST_EVENT_ID = 2;
/**
 * The maximum number of handlers per chunk. An event type is declared again each time its class is
 * loaded, so it may need several handlers, but only a corrupt chunk needs this many.
 */
const MAX_HANDLERS = 100;
/** Compressed integers below this limit take a single byte. */
const ONE_BYTE = 0x80;

/** Processes the events of one type. */
export interface Handler {
  readonly event: Struct;
  /**
   * The consumers process the rows of {@link event} that start before index `end`. They are called
   * whenever the buffer is full, because one loop over many events is faster than many calls.
   */
  readonly consumers: readonly { consume(end: number): void }[];
}

/** Collects events for a handler. */
class Batch {
  readonly #handler: Handler;
  readonly #event: Struct;
  #end = 0;

  constructor(handler: Handler) {
    this.#handler = handler;
    this.#event = handler.event;
  }

  add(reader: ChunkReader, eventEnd: number): void {
    const event = this.#event;
    event.read(reader, this.#end);
    reader.checkEnd(eventEnd);
    this.#end += event.width;
    if (this.#end === event.low.length) this.flush();
  }

  flush(): void {
    const end = this.#end;
    if (end === 0) return;
    this.#end = 0;
    for (const consumer of this.#handler.consumers) consumer.consume(end);
  }
}

/** Visits the events in a chunk. Events without a handler are skipped by their size. */
export class EventScanner {
  readonly #reader: ChunkReader;
  readonly #types: ReadonlyMap<number, JfrType>;
  readonly #handlerOf: (type: JfrType) => Handler | undefined;
  /** The batch for each type that has been seen, or false if the type has no handler. */
  readonly #batches = new Map<number, Batch | false>();
  #handlerCount = 0;

  /** `handlerOf` is called once for each event type that occurs in the chunk. */
  constructor(
    chunk: Chunk,
    types: ReadonlyMap<number, JfrType>,
    handlerOf: (type: JfrType) => Handler | undefined,
  ) {
    this.#reader = new ChunkReader(chunk);
    this.#types = types;
    this.#handlerOf = handlerOf;
  }

  /** Runs the handlers, and throws `CorruptionError` at the first corrupt event. */
  scan(): void {
    try {
      this.#readEvents();
    } finally {
      for (const batch of this.#batches.values()) if (batch !== false) batch.flush();
    }
  }

  #readEvents(): void {
    const reader = this.#reader;
    const { bytes, isCompressed } = reader;
    const { length } = bytes;
    const batchOfOneByteId = Array<Batch | false | undefined>(ONE_BYTE).fill(undefined);
    for (let offset = HEADER_BYTES; offset < length;) {
      const size = bytes[offset]!;
      let batch: Batch | false;
      // For nearly all events, the size and the type ID take one byte each.
      if (isCompressed && size >= 2 && offset + size <= length && (size | bytes[offset + 1]!) < ONE_BYTE) {
        const id = bytes[offset + 1]!;
        batch = batchOfOneByteId[id] ??= this.#batchFor(id);
        reader.position = offset + 2;
        offset += size;
      } else {
        offset = reader.openEvent(offset);
        batch = this.#batchFor(reader.long());
      }
      if (batch !== false) batch.add(reader, offset);
    }
  }

  #batchFor(id: number): Batch | false {
    const known = this.#batches.get(id);
    if (known !== undefined) return known;
    const type = this.#types.get(id);
    if (type === undefined || id < FIRST_EVENT_ID) return false;
    const handler = this.#handlerOf(type);
    if (handler && ++this.#handlerCount > MAX_HANDLERS)
      throw this.#reader.corrupt("event types are declared repeatedly");
    const batch = handler ? new Batch(handler) : false;
    this.#batches.set(id, batch);
    return batch;
  }
}
