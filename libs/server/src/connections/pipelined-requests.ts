import { type IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";

import { yieldToEventLoop } from "@hearth/runtime";

import { freeChunk } from "../limits/read-body.ts";
import { READ_BYTES } from "../limits/request-memory.ts";

/** The byte sequence that ends the headers of a request. It also ends a chunked body. */
const BLANK_LINE = Buffer.from("\r\n\r\n", "latin1");
const NOTHING = Buffer.alloc(0);

/**
 * The number of bytes that we parse before yielding to other connections. Only headers and chunked
 * bodies count toward this budget. Node reads up to 2 MiB at once, and parsing all of it would take
 * seconds if a client sent its body in one-byte chunks.
 */
const BYTES_PER_ITERATION = 16 * 1024;

type Parse = (bytes: Buffer) => void;

const pipelines = new WeakMap<Socket, Pipeline>();

/**
 * Makes an HTTP/1.1 connection process its requests one at a time. By default, Node immediately
 * starts handling every request that it has read, and 64 KiB of input can hold thousands of
 * requests. To prevent this, we withhold each request from Node's parser until the previous request
 * has its response. A client can then slow down only itself by pipelining requests or by not
 * reading the responses.
 *
 * @param socket - a connection accepted by a Node HTTP server. The server must use {@link
 *   PipelinedResponse} as its response class.
 * @param count - called with each change in the bytes held by withheld requests.
 */
export function serveOneByOne(socket: Socket, count: (bytes: number) => void): void {
  const parse = socket.listeners("data").at(-1) as Parse;
  const pipeline = new Pipeline(socket, parse.bind(socket), count);
  pipelines.set(socket, pipeline);
  socket.off("data", parse).on("data", (bytes: Buffer) => pipeline.read(bytes));
}

/**
 * A response class whose constructor tells the connection's pipeline that a new request has
 * started. This way, the pipeline also learns about requests that Node itself rejects.
 */
export class PipelinedResponse<
  Request extends IncomingMessage = IncomingMessage,
> extends ServerResponse<Request> {
  constructor(...args: ConstructorParameters<typeof ServerResponse<Request>>) {
    super(...args);
    pipelines.get(args[0].socket)?.begin(args[0], this);
  }
}

class Pipeline {
  readonly #socket: Socket;
  readonly #parse: Parse;
  readonly #count: (bytes: number) => void;
  #countedBytes = 0;
  /** The request that is currently being received or served. */
  #current: IncomingMessage | undefined;
  /** The number of body bytes still expected, if the current request has a `content-length`. */
  #bodyBytesLeft = 0;
  /**
   * The last few bytes of the headers received so far. We keep them to detect a blank line that is
   * split across two reads.
   */
  #tail: Buffer = NOTHING;
  #hasMore = false;
  #iterationBytesLeft = BYTES_PER_ITERATION;
  #isWaitingForIteration = false;

  constructor(socket: Socket, parse: Parse, count: (bytes: number) => void) {
    this.#socket = socket;
    this.#parse = parse;
    this.#count = count;
  }

  /**
   * Feeds `bytes` to Node's HTTP parser, stopping at the end of the current request. Any remaining
   * bytes are pushed back onto the socket to be read later.
   */
  read(bytes: Buffer): void {
    const socket = this.#socket;
    let rest = bytes;
    while (rest.length > 0 && this.#current?.complete !== true && !socket.isPaused() && !socket.destroyed) {
      if (this.#iterationBytesLeft <= 0) {
        this.#waitForIteration();
        break;
      }
      const part = rest.subarray(0, this.#partLength(rest));
      rest = rest.subarray(part.length);
      this.#parse(part);
    }
    this.#hasMore = rest.length > 0;
    if (this.#hasMore) socket.pause().unshift(rest);
    // We can free the buffer, because Node's parser copies the body bytes that it passes on.
    else if (this.#bodyBytesLeft > 0) freeChunk(bytes);
    // A paused socket fills up to two read buffers. We count them here, unless we are within a body
    // of known length, for which `UnreadRequests` does.
    const usedBytes = this.#hasMore && this.#bodyBytesLeft === 0 ? 2 * READ_BYTES : 0;
    if (usedBytes !== this.#countedBytes) this.#count(usedBytes - this.#countedBytes);
    this.#countedBytes = usedBytes;
  }

  begin(request: IncomingMessage, response: ServerResponse): void {
    this.#current = request;
    this.#bodyBytesLeft = Number(request.headers["content-length"] ?? 0);
    response.once("close", () => {
      // If another request is waiting on this connection, let other connections run first.
      if (this.#hasMore) void yieldToEventLoop().then(() => this.#end());
      else this.#end();
    });
  }

  #waitForIteration(): void {
    if (this.#isWaitingForIteration) return;
    this.#isWaitingForIteration = true;
    void yieldToEventLoop().then(() => {
      this.#isWaitingForIteration = false;
      this.#iterationBytesLeft = BYTES_PER_ITERATION;
      this.#socket.resume();
    });
  }

  #end(): void {
    this.#current = undefined;
    if (this.#hasMore) this.#socket.resume();
  }

  /** Returns how many bytes can be parsed without reading past the end of the request. */
  #partLength(bytes: Buffer): number {
    if (this.#bodyBytesLeft > 0) {
      const length = Math.min(bytes.length, this.#bodyBytesLeft);
      this.#bodyBytesLeft -= length;
      return length;
    }
    const allowed = bytes.subarray(0, this.#iterationBytesLeft);
    const end = endOfBlankLine(this.#tail, allowed);
    this.#tail = end === undefined ? lastBytes(this.#tail, allowed) : NOTHING;
    this.#iterationBytesLeft -= end ?? allowed.length;
    return end ?? allowed.length;
  }
}

/**
 * Returns the offset in `bytes` just past the first blank line, or undefined if there is no blank
 * line.
 *
 * @param before - the last few bytes of the previous read. They may hold the start of a blank line,
 *   but never a complete one.
 */
function endOfBlankLine(before: Buffer, bytes: Buffer): number | undefined {
  const across = before.length === 0 ? -1 : Buffer.concat([before, bytes.subarray(0, 3)]).indexOf(BLANK_LINE);
  if (across !== -1) return across + BLANK_LINE.length - before.length;
  const start = bytes.indexOf(BLANK_LINE);
  return start === -1 ? undefined : start + BLANK_LINE.length;
}

function lastBytes(before: Buffer, bytes: Buffer): Buffer {
  return Buffer.concat([before, bytes.subarray(-3)]).subarray(-3);
}
