/**
 * Sends HTTP requests, and hashes and reads their bodies. Large bodies are processed in slices so
 * that they do not block the event loop.
 */
import { createHash, subtle } from "node:crypto";
import { Readable } from "node:stream";

import type { OutboundPool } from "@hearth/rpc/outbound";
import { joinBytes } from "@hearth/runtime";

import { type ByteRange, type ObjectContent, slicesOf } from "../object-store.ts";
import { RequestError } from "./bucket-client.ts";

/** HTTP header values, keyed by lowercase header name. */
export type HeaderMap = Readonly<Record<string, string>>;

export interface HttpRequest {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  readonly origin: string;
  /** The URL-encoded path and query string. */
  readonly path: string;
  readonly headers: HeaderMap;
  readonly body?: ObjectContent | undefined;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: HeaderMap;
  readonly body: Uint8Array;
}

/**
 * How long we keep an idle connection open. AWS closes idle connections after about 20 seconds, so
 * we close ours earlier to avoid sending a request on a connection that is being closed.
 */
export const IDLE_CONNECTION_MS = 15_000;

/** Sends a request and reads the complete response, whatever its status is. */
export async function sendRequest(
  pool: OutboundPool,
  { body, headers, ...target }: HttpRequest,
  signal: AbortSignal,
): Promise<HttpResponse> {
  const response = await pool.request({
    ...target,
    headers: {
      ...headers,
      "user-agent": "hearth",
      ...(body ? { "content-length": String(body.length) } : {}),
    },
    body: body?.length ? Readable.from(slicesOf(body)) : null,
    signal,
  });
  return {
    status: response.statusCode,
    headers: response.headers as HeaderMap,
    body: await readBody(response.body),
  };
}

export function rangeHeader(range: ByteRange | undefined): HeaderMap {
  return range ? { range: `bytes=${range.offset}-${range.offset + range.length - 1}` } : {};
}

/** Builds a query string, including the leading `?`. Parameters without a value are omitted. */
export function queryString(query: Readonly<Record<string, string | undefined>>): string {
  const pairs = Object.entries(query).flatMap(([name, value]) => (value ? [`${name}=${encode(value)}`] : []));
  return pairs.length > 0 ? `?${pairs.join("&")}` : "";
}

/**
 * Percent-encodes all characters except those that RFC 3986 lists as unreserved. Request signatures
 * require this strict encoding.
 */
export function encode(text: string): string {
  return encodeURIComponent(text).replaceAll(
    /[!'()*]/gu,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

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

async function hashInSlices(algorithm: string, bytes: ObjectContent): Promise<Buffer> {
  const hash = createHash(algorithm);
  for await (const slice of slicesOf(bytes)) hash.update(slice);
  return hash.digest();
}
