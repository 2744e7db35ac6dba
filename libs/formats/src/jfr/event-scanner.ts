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
  /** The consumers are called after each event has been read into {@link event}. */
  readonly consumers: readonly { consume(): void }[];
}

/** Visits the events in a chunk. Events without a handler are skipped by their size. */
export class EventScanner {
  readonly #reader: ChunkReader;
  readonly #types: ReadonlyMap<number, JfrType>;
  readonly #handlerOf: (type: JfrType) => Handler | undefined;
  /** The handler for each type that has been seen, or false if the type has none. */
  readonly #handlers = new Map<number, Handler | false>();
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

  /** Runs the handlers, and throws `DamageError` at the first corrupt event. */
  scan(): void {
    const reader = this.#reader;
    const { bytes, isCompressed } = reader;
    const frequent = Array<Handler | false | undefined>(ONE_BYTE).fill(undefined);
    for (let offset = HEADER_BYTES; offset < bytes.length;) {
      const size = bytes[offset]!;
      let handler: Handler | false;
      // For nearly all events, the size and the type ID take one byte each.
      if (
        isCompressed &&
        size >= 2 &&
        offset + size <= bytes.length &&
        (size | bytes[offset + 1]!) < ONE_BYTE
      ) {
        const id = bytes[offset + 1]!;
        handler = frequent[id] ??= this.#handlerFor(id);
        reader.position = offset + 2;
        offset += size;
      } else {
        offset = reader.openEvent(offset);
        handler = this.#handlerFor(reader.long());
      }
      if (handler !== false) handle(reader, handler, offset);
    }
  }

  #handlerFor(id: number): Handler | false {
    const known = this.#handlers.get(id);
    if (known !== undefined) return known;
    const type = this.#types.get(id);
    if (type === undefined || id < FIRST_EVENT_ID) return false;
    const handler = this.#handlerOf(type) ?? false;
    if (handler && ++this.#handlerCount > MAX_HANDLERS)
      throw this.#reader.damaged("event types are declared repeatedly");
    this.#handlers.set(id, handler);
    return handler;
  }
}

function handle(reader: ChunkReader, { event, consumers }: Handler, end: number): void {
  event.read(reader);
  reader.checkEnd(end);
  for (let index = 0; index < consumers.length; index++) consumers[index]!.consume();
}
