import { Readable } from "node:stream";
import type { OutboundPool } from "@hearth/rpc/outbound";

import { type ObjectContent, slicesOf } from "../object-content.ts";
import type { ByteRange } from "../object-store.ts";
import { readBody } from "./body.ts";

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
