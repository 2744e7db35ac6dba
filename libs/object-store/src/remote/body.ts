/** Hashes, sends and receives bodies of any size without blocking the event loop. */
import { createHash, subtle } from "node:crypto";
import { scheduler } from "node:timers/promises";
import { joinBytes } from "@hearth/runtime";

import type { ByteRange } from "../object-store.ts";
import { RequestError } from "./bucket-client.ts";

const SLICE_BYTES = 1 << 20;
/** Web Crypto hashes in the thread pool, but first copies its input on the calling thread. */
const MAX_COPIED_BYTES = 16 << 20;

/** Splits a body into slices, and lets other work run between them. */
export async function* slicesOf(bytes: Uint8Array): AsyncGenerator<Buffer> {
  const whole = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  for (let start = 0; start < whole.length; start += SLICE_BYTES) {
    if (start > 0) await scheduler.yield();
    yield whole.subarray(start, start + SLICE_BYTES);
  }
}

export async function sha256Of(bytes: Uint8Array): Promise<Buffer> {
  if (bytes.length > MAX_COPIED_BYTES) return hashInSlices("sha256", bytes);
  return Buffer.from(await subtle.digest("SHA-256", bytes));
}

export function md5Of(bytes: Uint8Array): Promise<Buffer> {
  return hashInSlices("md5", bytes);
}

async function hashInSlices(algorithm: string, bytes: Uint8Array): Promise<Buffer> {
  const hash = createHash(algorithm);
  for await (const slice of slicesOf(bytes)) hash.update(slice);
  return hash.digest();
}

/** Collects a response body in an `ArrayBuffer` of its own. */
export async function readBody(body: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const chunk of body) {
    chunks.push(chunk);
    sizeBytes += chunk.length;
  }
  return new Uint8Array((await joinBytes(chunks, sizeBytes)).buffer);
}

/**
 * Returns the requested range from a response. It tells a short object, which is damaged, from a
 * short response, which only needs a retry.
 *
 * @param contentRange - the response header; absent if a proxy sent the whole object instead.
 * @throws {RequestError}
 */
export function rangeOfResponse(
  body: Uint8Array,
  contentRange: string | undefined,
  { offset, length }: ByteRange,
): Uint8Array {
  const { start, sizeBytes } = placeOfResponse(body, contentRange);
  if (offset + length > sizeBytes) throw new RequestError("too-short", "InvalidRange");
  if (start > offset || start + body.length < offset + length)
    throw new RequestError("transient", "IncompleteBody", "the response lacks part of the requested range");
  return body.length === length ? body : body.slice(offset - start, offset - start + length);
}

/** Returns the offset of a response body in its object, and the size of the object. */
export function placeOfResponse(
  body: Uint8Array,
  contentRange: string | undefined,
): { start: number; sizeBytes: number } {
  if (contentRange === undefined) return { start: 0, sizeBytes: body.length };
  // Some servers describe an empty object as `0--1/0`.
  const match = /^bytes (\d+)--?\d+\/(\d+)$/u.exec(contentRange);
  if (!match) throw new RequestError("refused", "InvalidResponse", `invalid Content-Range: ${contentRange}`);
  return { start: Number(match[1]), sizeBytes: Number(match[2]) };
}
