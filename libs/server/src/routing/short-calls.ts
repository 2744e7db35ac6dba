import type { IncomingMessage } from "node:http";

import type { UniversalHandler } from "@connectrpc/connect/protocol";

import { readBody } from "../limits/read-body.ts";
import { clientSignal } from "./client-signal.ts";
import type { Call } from "./streamed-calls.ts";

/** The maximum body size of a short call. Larger calls are streamed. */
const MAX_BYTES = 64 * 1024;
const CONTENT_TYPES: ReadonlySet<string | undefined> = new Set([
  "application/json",
  "application/json; charset=utf-8",
  "application/proto",
]);

/**
 * Returns whether a request is a "short call", meaning a small unary Connect call over HTTP/1.1.
 * Most queries qualify. Short calls use the normal Connect handler, but bypass the streams that
 * its adapter for Node sets up. For a cheap query that needs only the metastore, those streams
 * can cost more than the query itself.
 */
export function isShortCall({ headers, httpVersionMajor, method }: IncomingMessage): boolean {
  return (
    httpVersionMajor === 1 &&
    method === "POST" &&
    CONTENT_TYPES.has(headers["content-type"]) &&
    headers["transfer-encoding"] === undefined &&
    Number(headers["content-length"]) <= MAX_BYTES
  );
}

/**
 * Handles a request for which {@link isShortCall} is true, bypassing the rest of Fastify's request
 * lifecycle.
 *
 * @param fail - called if an error occurs and the handler does not convert it to a response.
 */
export async function answerShortCall(
  handler: UniversalHandler,
  call: Call,
  fail: (error: Error) => void,
): Promise<void> {
  try {
    await answer(handler, call);
  } catch (error) {
    fail(error as Error);
  }
}

async function answer(
  handler: UniversalHandler,
  { request: { raw: request }, reply, contextValues }: Call,
): Promise<void> {
  const response = reply.raw;
  const gone = clientSignal(reply);
  const { status, header, body } = await handler({
    httpVersion: request.httpVersion,
    method: "POST",
    // The host is only a placeholder, because handlers read just the path and the query.
    url: `http://localhost${request.url}`,
    header: headersOf(request),
    body: { [Symbol.asyncIterator]: () => wholeBody(request) },
    signal: gone,
    contextValues,
  });
  const chunks: Uint8Array[] = [];
  for await (const chunk of body ?? []) chunks.push(chunk);
  if (response.destroyed) return;
  for (const [name, value] of Object.entries(reply.getHeaders())) response.setHeader(name, value ?? "");
  for (const [name, value] of header ?? []) response.setHeader(name, value);
  response.statusCode = status;
  response.end(chunks.length === 1 ? chunks[0] : Buffer.concat(chunks));
}

function headersOf({ headers }: IncomingMessage): Headers {
  const own = new Headers();
  for (const [name, value] of Object.entries(headers)) {
    if (value !== undefined) own.set(name, String(value));
  }
  return own;
}

/**
 * Yields the whole body as one chunk. Reading is lazy, so the body is never read if the handler
 * refuses the call first.
 */
async function* wholeBody(request: IncomingMessage): AsyncGenerator<Uint8Array> {
  yield await readBody(request, MAX_BYTES);
}
