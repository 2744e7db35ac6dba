/**
 * Helpers for hashing, sending and receiving HTTP bodies. Large bodies are processed in slices so
 * that they do not block the event loop.
 */
import { createHash, subtle } from "node:crypto";
import { joinBytes } from "@hearth/runtime";

import { type ObjectContent, slicesOf } from "../object-content.ts";
import type { ByteRange } from "../object-store.ts";
import { RequestError } from "./bucket-client.ts";

/**
 * The maximum size of a body that we hash with Web Crypto. Although Web Crypto hashes in the thread
 * pool, it first copies the input on the calling thread. Copying a larger body would block the
 * event loop.
 */
const MAX_COPIED_BYTES = 16 << 20;

export async function sha256Of(bytes: ObjectContent): Promise<Buffer> {
  if ("path" in bytes || bytes.length > MAX_COPIED_BYTES) return hashInSlices("sha256", bytes);
  return Buffer.from(await subtle.digest("SHA-256", bytes));
}

export function md5Of(bytes: ObjectContent): Promise<Buffer> {
  return hashInSlices("md5", bytes);
}

async function hashInSlices(algorithm: string, bytes: ObjectContent): Promise<Buffer> {
  const hash = createHash(algorithm);
  for await (const slice of slicesOf(bytes)) hash.update(slice);
  return hash.digest();
}

/** Reads an entire response body into a newly allocated `ArrayBuffer`. */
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
 * Extracts the requested byte range from a response body.
 *
 * @param contentRange - the `Content-Range` header, which is missing if a proxy sent the whole
 *   object.
 * @throws {RequestError} if the response does not cover the range. If the error's kind is
 *   `too-short`, the stored object is truncated. If it is `transient`, only the response was
 *   incomplete, so the read can be retried.
 */
export function rangeOfResponse(
  body: Uint8Array,
  contentRange: string | undefined,
  { offset, length }: ByteRange,
): Uint8Array {
  const { start, sizeBytes } = parseContentRange(body, contentRange);
  if (offset + length > sizeBytes) throw new RequestError("too-short", "InvalidRange");
  if (start > offset || start + body.length < offset + length)
    throw new RequestError("transient", "IncompleteBody", "the response lacks part of the requested range");
  return body.length === length ? body : body.slice(offset - start, offset - start + length);
}

/**
 * Parses a `Content-Range` header to find where the response body starts within the object, and how
 * large the whole object is.
 */
export function parseContentRange(
  body: Uint8Array,
  contentRange: string | undefined,
): { start: number; sizeBytes: number } {
  if (contentRange === undefined) return { start: 0, sizeBytes: body.length };
  // Allow a negative end offset, because some servers report the range of an empty object as
  // `0--1/0`.
  const match = /^bytes (\d+)--?\d+\/(\d+)$/u.exec(contentRange);
  if (!match) throw new RequestError("rejected", "InvalidResponse", `invalid Content-Range: ${contentRange}`);
  return { start: Number(match[1]), sizeBytes: Number(match[2]) };
}
