import type { IncomingMessage } from "node:http";

import { CanceledError, ResourceExhaustedError } from "@hearth/errors";

import { BodyChunks, freeChunk } from "./body-chunks.ts";
import { countBody } from "./request-memory.ts";

/**
 * Reads the body of a request into memory. We listen for stream events because that is cheaper than
 * using an async iterator. If the body turns out to be too large, the promise rejects and the rest
 * of the body is discarded.
 *
 * @param createSizeError - creates the error for a body longer than `maxBytes`.
 * @throws {ResourceExhaustedError} if the bodies of all requests together exceed the memory limit.
 * @throws {CanceledError} if the connection closes before the end of the body.
 */
export async function readBody(
  request: IncomingMessage,
  maxBytes: number,
  createSizeError: (sizeBytes: number, maxBytes: number) => Error = tooLarge,
): Promise<Uint8Array> {
  const announcedBytes = Number(request.headers["content-length"] ?? 0);
  if (announcedBytes > maxBytes) throw createSizeError(announcedBytes, maxBytes);
  return new Promise((resolve, reject) => {
    // The chunks of an HTTP/2 body belong to the connection's read buffer, so we must not free
    // them.
    const ownsChunks = request.httpVersionMajor === 1;
    const chunks = new BodyChunks(ownsChunks ? announcedBytes : 0);
    let hasFailed = false;
    let hasEnded = false;
    const onDisconnect = (error?: Error): void => {
      if (!hasEnded) reject(new CanceledError("the client disconnected", { cause: error }));
    };
    request.on("data", (chunk: Buffer) => {
      if (hasFailed) return ownsChunks ? freeChunk(chunk) : undefined;
      try {
        const sizeBytes = chunks.sizeBytes + chunk.length;
        if (sizeBytes > maxBytes) throw createSizeError(sizeBytes, maxBytes);
        countBody(request, chunk.length);
        chunks.add(chunk);
      } catch (error) {
        hasFailed = true;
        chunks.discard();
        reject(error);
      }
    });
    request.once("end", () => {
      hasEnded = true;
      if (!hasFailed) resolve(chunks.join());
    });
    request.once("error", onDisconnect);
    // Listen for `close` too, because no `error` event is emitted when the server itself closes the
    // connection.
    request.once("close", onDisconnect);
    if (request.destroyed) onDisconnect();
  });
}

/** Creates the error for an RPC message that is too large. */
export function tooLarge(sizeBytes: number, maxBytes: number): ResourceExhaustedError {
  return new ResourceExhaustedError({
    reason: "body_size_limit_exceeded",
    problem: `message is larger than the limit: size_bytes=${sizeBytes} limit_bytes=${maxBytes}`,
    setting: "-distributor.ingestion-body-limit-mb",
    remedy:
      "send smaller messages, or raise -distributor.ingestion-body-limit-mb " +
      "(for calls between servers: -server.grpc-max-recv-msg-size-bytes)",
  });
}
