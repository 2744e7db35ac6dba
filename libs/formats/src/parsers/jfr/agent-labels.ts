/*
 * Pyroscope's Java agent tags JFR events with numeric IDs, and uploads the labels that they stand
 * for in a separate protobuf message:
 *
 *   LabelsSnapshot { map<int64, Context> contexts = 1; map<int64, string> strings = 2; }
 *   Context { map<int64, int64> labels = 1; }
 */
import { InvalidArgumentError } from "@hearth/errors";
import { bytesTag, numberTag, WireReader } from "@hearth/columns/protobuf";
import { scaledLimit } from "@hearth/runtime/scaled-limit";
import { FormatError } from "../../parsed/format-error.ts";
import { decodeModifiedUtf8 } from "./chunk-reader.ts";

const MAX_ENTRIES = scaledLimit(2_000_000);

export interface AgentLabels {
  /** Each context's labels, as pairs of IDs in {@link strings}. */
  readonly contexts: ReadonlyMap<number, readonly (readonly [name: number, value: number])[]>;
  readonly strings: ReadonlyMap<number, string>;
}

/**
 * Decodes the `labels` part of an upload from the Java agent.
 *
 * @throws {FormatError} if the part is malformed.
 */
export function decodeAgentLabels(bytes: Uint8Array): AgentLabels {
  const reader = new WireReader(bytes, { subject: "labels part", maxEntryCount: MAX_ENTRIES });
  const contexts = new Map<number, [number, number][]>();
  const strings = new Map<number, string>();
  try {
    while (reader.position < bytes.length) {
      const tag = reader.uint32();
      if (tag === bytesTag(1)) contexts.set(...readEntry(reader, bytes.length, CONTEXT));
      else if (tag === bytesTag(2)) strings.set(...readEntry(reader, bytes.length, TEXT));
      else reader.skip(tag, bytes.length);
    }
  } catch (cause) {
    throw cause instanceof InvalidArgumentError
      ? new FormatError(`jfr: ${cause.message}`, undefined, { cause })
      : cause;
  }
  return { contexts, strings };
}

/** Describes the values in a protobuf map. */
interface MapValue<T> {
  readonly tag: number;
  readonly empty: T;
  readonly read: (reader: WireReader, limit: number) => T;
}

const ID: MapValue<number> = { tag: numberTag(2), empty: 0, read: (reader) => Number(reader.exactInt64()) };

const TEXT: MapValue<string> = {
  tag: bytesTag(2),
  empty: "",
  read(reader, limit) {
    const end = reader.nestedEnd(limit);
    const text = decodeModifiedUtf8(reader.bytes.subarray(reader.position, end));
    reader.position = end;
    return text;
  },
};

const CONTEXT: MapValue<[number, number][]> = {
  tag: bytesTag(2),
  empty: [],
  read(reader, limit) {
    const end = reader.nestedEnd(limit);
    const labels: [number, number][] = [];
    while (reader.position < end) {
      const tag = reader.uint32();
      if (tag === bytesTag(1)) labels.push(readEntry(reader, end, ID));
      else reader.skip(tag, end);
    }
    reader.closeAt(end);
    return labels;
  },
};

function readEntry<T>(reader: WireReader, limit: number, value: MapValue<T>): [key: number, value: T] {
  reader.countEntry();
  const end = reader.nestedEnd(limit);
  const entry: [number, T] = [0, value.empty];
  while (reader.position < end) {
    const tag = reader.uint32();
    if (tag === numberTag(1)) entry[0] = ID.read(reader, end);
    else if (tag === value.tag) entry[1] = value.read(reader, end);
    else reader.skip(tag, end);
  }
  reader.closeAt(end);
  return entry;
}
