// Reads the few values that the checks need from large responses. Generated messages would create a
// BigInt for every number, which takes CPU time from the servers and delays the pushes.
import { crc32 } from "node:zlib";
import type { DescField } from "@bufbuild/protobuf";
import { WireReader } from "@hearth/columns/protobuf";
import {
  DiffResponseSchema,
  FlameGraphDiffSchema,
  FlameGraphSchema,
  LevelSchema,
  SelectMergeStacktracesResponseSchema,
  SelectSeriesResponseSchema,
} from "@hearth/proto/querier/v1";
import { PointSchema, SeriesSchema } from "@hearth/proto/types/v1";

import { sum } from "../../support/statistics.ts";

interface FlameNode {
  readonly depth: number;
  readonly total: number;
  readonly self: number;
  readonly nameIndex: number;
}

/** Returns the total that a flame graph states, and the sum of its nodes' self values. */
export function flameGraphTotals(response: Uint8Array): { stated: number; ofNodes: number } {
  const graph = messageOf(response, SelectMergeStacktracesResponseSchema.field.flamegraph);
  let ofNodes = 0;
  forEachNode(graph, ({ self }) => (ofNodes += self));
  return { stated: integerOf(graph, FlameGraphSchema.field.total), ofNodes };
}

/** Returns a number that depends on each node's depth, values and name, but not on their order. */
export function flameGraphDigest(response: Uint8Array): number {
  const graph = messageOf(response, SelectMergeStacktracesResponseSchema.field.flamegraph);
  const names = elementsOf(graph, FlameGraphSchema.field.names);
  let digest = 0;
  forEachNode(graph, ({ depth, total, self, nameIndex }) => {
    digest += crc32(names[nameIndex] ?? "", crc32(`${depth} ${total} ${self} `));
  });
  return digest;
}

export function diffTotals(response: Uint8Array): { left: number; right: number } {
  const graph = messageOf(response, DiffResponseSchema.field.flamegraph);
  const { leftTicks, rightTicks } = FlameGraphDiffSchema.field;
  return { left: integerOf(graph, leftTicks), right: integerOf(graph, rightTicks) };
}

/** Returns the sum of all points of all series. */
export function chartTotal(response: Uint8Array): number {
  const view = new DataView(response.buffer);
  const readDouble = (reader: WireReader): number => {
    const offset = reader.bytes.byteOffset + reader.position;
    reader.position += Float64Array.BYTES_PER_ELEMENT;
    return view.getFloat64(offset, true);
  };
  const values = elementsOf(response, SelectSeriesResponseSchema.field.series)
    .flatMap((series) => elementsOf(series, SeriesSchema.field.points))
    .flatMap((point) => valuesOf(point, PointSchema.field.value, readDouble));
  return sum(values);
}

/** Returns views of the messages, strings or packed lists in a field. */
export function elementsOf(message: Uint8Array, field: DescField): Uint8Array[] {
  return valuesOf(message, field, (reader) => {
    const end = reader.nestedEnd(message.length);
    const element = message.subarray(reader.position, end);
    reader.position = end;
    return element;
  });
}

function forEachNode(graph: Uint8Array, visit: (node: FlameNode) => void): void {
  for (const [depth, level] of elementsOf(graph, FlameGraphSchema.field.levels).entries()) {
    const reader = readerOf(messageOf(level, LevelSchema.field.values));
    while (reader.position < reader.bytes.length) {
      // The first of a node's four numbers is its horizontal offset.
      reader.varint();
      visit({ depth, total: readInteger(reader), self: readInteger(reader), nameIndex: readInteger(reader) });
    }
  }
}

function messageOf(message: Uint8Array, field: DescField): Uint8Array {
  return elementsOf(message, field)[0] ?? new Uint8Array(0);
}

function integerOf(message: Uint8Array, field: DescField): number {
  return valuesOf(message, field, readInteger)[0] ?? 0;
}

function valuesOf<T>(message: Uint8Array, field: DescField, read: (reader: WireReader) => T): T[] {
  const reader = readerOf(message);
  const values: T[] = [];
  while (reader.position < message.length) {
    const tag = reader.uint32();
    if (tag >>> 3 === field.number) values.push(read(reader));
    else reader.skip(tag, message.length);
  }
  reader.closeAt(message.length);
  return values;
}

function readerOf(bytes: Uint8Array): WireReader {
  return new WireReader(bytes, { subject: "response" });
}

function readInteger(reader: WireReader): number {
  return Number(reader.exactInt64());
}
