/**
 * A snapshot numbers dataset descriptors (a tenant, a service and a list of profile types), those
 * lists and the types in the order in which its rows first use them. The first use of a number is
 * followed by what it stands for. So each name is written once, and the bytes do not depend on
 * blocks that have been removed.
 */
import { parseTemplate } from "@hearth/block";
import type { ByteReader, ByteWriter } from "@hearth/columns";
import type { DescriptorReader } from "../block-index/block-record.ts";
import {
  type SharedDescriptor,
  type SharedNames,
  type SharedType,
  type TypeList,
  typeText,
} from "../block-index/shared-names.ts";
import { known } from "../block-index/vocabulary.ts";

export class NameEncoder {
  readonly #descriptors = new Map<SharedDescriptor, number>();
  readonly #lists = new Map<TypeList, number>();
  readonly #types = new Map<SharedType, number>();

  readonly writeDescriptor = (descriptor: SharedDescriptor, out: ByteWriter): void => {
    if (!writeNumber(this.#descriptors, descriptor, out)) return;
    out.string(descriptor.tenant);
    out.string(descriptor.service);
    if (!writeNumber(this.#lists, descriptor.list, out)) return;
    out.integer(descriptor.list.types.length);
    for (const type of descriptor.list.types)
      if (writeNumber(this.#types, type, out)) out.string(typeText(type.labels));
  };
}

/** Returns a reader for what one {@link NameEncoder} has written. */
export function nameDecoder(names: SharedNames): DescriptorReader {
  const type = numbered((bytes) => names.type(known(parseTemplate(bytes.string()).sets[0])));
  const list = numbered((bytes) => names.list(Array.from({ length: bytes.integer() }, () => type(bytes))));
  return numbered((bytes) =>
    names.descriptor({ tenant: bytes.string(), service: bytes.string() }, list(bytes)),
  );
}

/** Writes the number of a value, and returns whether this is its first use. */
function writeNumber<T>(numbers: Map<T, number>, value: T, out: ByteWriter): boolean {
  const number = numbers.get(value);
  out.integer(number ?? numbers.size);
  if (number === undefined) numbers.set(value, numbers.size);
  return number === undefined;
}

/** Returns a reader of numbers, which calls `define` at the first use of each. */
function numbered<T>(define: (bytes: ByteReader) => T): (bytes: ByteReader) => T {
  const values: T[] = [];
  return (bytes) => {
    const number = bytes.integer();
    if (number === values.length) values.push(define(bytes));
    return known(values[number]);
  };
}
