import { type IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";

/** Ends the head of a request, and also a chunked body. */
const BLANK_LINE = Buffer.from("\r\n\r\n", "latin1");
const NOTHING = Buffer.alloc(0);

/**
 * After this many bytes of heads and chunked bodies, other connections get a turn. Node reads up to
 * 2 MiB at once, which take seconds to parse if each chunk contains one byte.
 */
const TURN_BYTES = 16 * 1024;

type Parse = (bytes: Buffer) => void;

const pipelines = new WeakMap<Socket, Pipeline>();

/**
 * Processes the HTTP/1.1 requests of a connection one at a time. By default, Node starts all
 * requests that it reads in one chunk, and 64 KiB can contain thousands. Here, Node's parser gets
 * the first byte of a request only after the previous request is answered. A client that sends
 * requests ahead or does not read responses delays only itself.
 *
 * @param socket - a connection accepted by Node's HTTP server, whose responses are
 * {@link PipelinedResponse}s.
 */
export function answerOneByOne(socket: Socket): void {
  const parse = socket.listeners("data").at(-1) as Parse;
  const pipeline = new Pipeline(socket, parse.bind(socket));
  pipelines.set(socket, pipeline);
  socket.off("data", parse).on("data", (bytes: Buffer) => pipeline.read(bytes));
}

/**
 * Response class that reports each new request to its pipeline, even those that Node refuses
 * itself.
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
  /** Request being received or answered. */
  #current: IncomingMessage | undefined;
  /** Remaining bytes of a body with a `content-length`. */
  #bodyBytesLeft = 0;
  /** Last bytes of an incomplete head, which may contain the start of a blank line. */
  #tail: Buffer = NOTHING;
  #hasMore = false;
  #turnBytesLeft = TURN_BYTES;
  #isWaitingForTurn = false;

  constructor(socket: Socket, parse: Parse) {
    this.#socket = socket;
    this.#parse = parse;
  }

  /**
   * Parses the bytes of the current request, or of the next one if there is none, and returns the
   * rest to the socket.
   */
  read(bytes: Buffer): void {
    const socket = this.#socket;
    let rest = bytes;
    while (rest.length > 0 && this.#current?.complete !== true && !socket.isPaused() && !socket.destroyed) {
      if (this.#turnBytesLeft <= 0) {
        this.#waitForTurn();
        break;
      }
      const part = rest.subarray(0, this.#partLength(rest));
      rest = rest.subarray(part.length);
      this.#parse(part);
    }
    this.#hasMore = rest.length > 0;
    if (this.#hasMore) socket.pause().unshift(rest);
  }

  begin(request: IncomingMessage, response: ServerResponse): void {
    this.#current = request;
    this.#bodyBytesLeft = Number(request.headers["content-length"] ?? 0);
    response.once("close", () => {
      // Yield to other connections before the next request.
      if (this.#hasMore) setImmediate(() => this.#end());
      else this.#end();
    });
  }

  #waitForTurn(): void {
    if (this.#isWaitingForTurn) return;
    this.#isWaitingForTurn = true;
    setImmediate(() => {
      this.#isWaitingForTurn = false;
      this.#turnBytesLeft = TURN_BYTES;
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
    const allowed = bytes.subarray(0, this.#turnBytesLeft);
    const end = endOfBlankLine(this.#tail, allowed);
    this.#tail = end === undefined ? lastBytes(this.#tail, allowed) : NOTHING;
    this.#turnBytesLeft -= end ?? allowed.length;
    return end ?? allowed.length;
  }
}

/**
 * Finds the end of a blank line in `bytes`.
 *
 * @param before - preceding bytes, too few to contain a blank line themselves.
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
