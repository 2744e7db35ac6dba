import xxhash from "xxhash-wasm";
import type { Label } from "./label-set.ts";

/**
 * The hasher is a WebAssembly module, which loads asynchronously. We await it once at import time
 * so that hashing itself can be synchronous.
 */
const hasher = await xxhash();

const SEPARATOR = 0xff;

let scratch: Buffer<ArrayBuffer> = Buffer.alloc(4096);

/**
 * Returns an unsigned 64-bit hash of the labels, computed as xxHash64 (seed 0) of `name 0xff value
 * 0xff …`.
 *
 * The hash depends on the order of the labels. Sort them with {@link storedLabels} to get a series
 * fingerprint, or with {@link labelSet} to get the hash used for shard placement.
 */
export function fingerprint(labels: readonly Label[]): bigint {
  let text = "";
  for (const { name, value } of labels) text += `${name}\xff${value}\xff`;
  // Each separator takes two bytes in UTF-8. If all other characters are ASCII, the text in Latin-1
  // is exactly the bytes to hash, and one native call can write it.
  if (Buffer.byteLength(text) !== text.length + 2 * labels.length) return hashEach(labels);
  reserve(text.length);
  return hasher.h64Raw(scratch.subarray(0, scratch.write(text, "latin1")));
}

function hashEach(labels: readonly Label[]): bigint {
  let position = 0;
  for (const { name, value } of labels) {
    reserve(position + 3 * (name.length + value.length) + 2);
    position += scratch.write(name, position);
    scratch[position++] = SEPARATOR;
    position += scratch.write(value, position);
    scratch[position++] = SEPARATOR;
  }
  return hasher.h64Raw(scratch.subarray(0, position));
}

function reserve(sizeBytes: number): void {
  if (sizeBytes <= scratch.length) return;
  const larger = Buffer.alloc(sizeBytes * 2);
  larger.set(scratch);
  scratch = larger;
}
