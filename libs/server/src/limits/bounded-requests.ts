import type { IncomingMessage as IncomingRequest } from "node:http";

import {
  type ConnectError,
  type ContextValues,
  createContextKey,
  createContextValues,
} from "@connectrpc/connect";
import type { UniversalHandler, UniversalServerRequest } from "@connectrpc/connect/protocol";
import { RejectedError } from "@hearth/errors";
import {
  gzipCompression,
  statedSize,
  receivedMessageKey,
  tenantsKey,
  sentMessageKey,
  toConnectError,
  type UnaryMethod,
} from "@hearth/rpc";
import { fairnessKeyOf } from "@hearth/tenancy";

import { readBody, tooLarge } from "./read-body.ts";
import { checkBinaryDecodeCost, checkJsonDecodeCost, decodeMessage, SMALL_BYTES } from "./message-bounds.ts";
import { countBytes } from "./in-flight.ts";

/**
 * The context key under which the server stores a call's underlying HTTP request. This allows the
 * memory used by the call's body to be charged to that request.
 */
export const incomingRequestKey = createContextKey<IncomingRequest | undefined>(undefined, {
  description: "incoming request",
});

/**
 * The size of the header before each gRPC message: one byte of flags, followed by a 4-byte length.
 */
const ENVELOPE_BYTES = 5;
const IS_COMPRESSED = 1;

export interface RequestBounds extends Omit<UnaryMethod, "spec"> {
  readonly maxFields: number;
}

/**
 * Wraps a unary handler to reject messages that would take too long to decode (see
 * `message-bounds.ts`). The check has to run before Connect decodes the message, so the wrapper
 * does its own decompression, off the main thread. If the message is large, the wrapper also
 * decodes it and gives Connect an empty placeholder (see {@link receivedMessageKey}).
 */
export function withBoundedRequests(handler: UniversalHandler, bounds: RequestBounds): UniversalHandler {
  if (handler.method.methodKind !== "unary") return handler;
  const bounded: typeof handler = Object.assign((request: UniversalServerRequest) => {
    const { body, header } = request;
    if (request.method !== "POST" || !isStream(body)) return handler(request);
    const type = header.get("content-type") ?? "";
    const isGrpc = type.startsWith("application/grpc");
    const contextValues = request.contextValues ?? createContextValues();
    const isJson = type.includes("json");
    const isZstd = bounds.decompressesZstd === true && !isJson && header.get("grpc-encoding") === "zstd";
    const call = new BoundedCall(handler, bounds, {
      body,
      contextValues,
      signal: request.signal,
      isJson,
      isZstd,
      isGzip: header.get(isGrpc ? "grpc-encoding" : "content-encoding") === gzipCompression.name,
    });
    return isGrpc
      ? handler({
          ...request,
          contextValues,
          header: isZstd ? withoutGrpcEncoding(header) : header,
          body: call.envelope(),
        })
      : handler({ ...request, contextValues, header: headerOfContent(header), body: call.content() });
  }, handler);
  return bounded;
}

function isStream(body: UniversalServerRequest["body"]): body is AsyncIterable<Uint8Array> {
  return typeof body === "object" && body !== null && Symbol.asyncIterator in body;
}

/**
 * Returns the request headers to pass to Connect along with the decompressed body. We remove
 * `content-length` and `content-encoding`, since they describe the original body.
 *
 * If a request is gzipped and has no `accept-encoding`, Connect normally gzips the response too. To
 * preserve that behavior, we add `accept-encoding: gzip` to such requests.
 */
function headerOfContent(header: Headers): Headers {
  const own = new Headers(header);
  own.delete("content-length");
  if (header.get("content-encoding") !== gzipCompression.name) return own;
  own.delete("content-encoding");
  if (!own.has("accept-encoding")) own.set("accept-encoding", gzipCompression.name);
  return own;
}

/** Removes the `grpc-encoding` header, because Connect rejects encodings that it doesn't know. */
function withoutGrpcEncoding(header: Headers): Headers {
  const own = new Headers(header);
  own.delete("grpc-encoding");
  return own;
}

interface ReceivedCall {
  readonly body: AsyncIterable<Uint8Array>;
  readonly contextValues: ContextValues;
  readonly signal: AbortSignal;
  readonly isJson: boolean;
  readonly isGzip: boolean;
  readonly isZstd: boolean;
}

/** Reads and checks the body of one call. Nothing is read until Connect asks for the body. */
class BoundedCall {
  readonly #handler: UniversalHandler;
  readonly #bounds: RequestBounds;
  readonly #call: ReceivedCall;

  constructor(handler: UniversalHandler, bounds: RequestBounds, call: ReceivedCall) {
    this.#handler = handler;
    this.#bounds = bounds;
    this.#call = call;
  }

  /**
   * Yields the request message for a Connect protocol call. Unlike in gRPC, the message has no
   * header and makes up the whole body.
   */
  async *content(): AsyncGenerator<Uint8Array> {
    yield await withConnectErrors(async () => this.#unpack(await this.#receive(), this.#call.isGzip));
  }

  /** Yields the request message for a gRPC call, including the message header. */
  async *envelope(): AsyncGenerator<Uint8Array> {
    const received = await withConnectErrors(() => this.#receive());
    const content = received.subarray(ENVELOPE_BYTES);
    if (content.length === 0 || lengthIn(received) !== content.length) {
      if (received.length > SMALL_BYTES) throw notOneMessage(received);
      // The message is empty or incorrectly framed. Pass the bytes on unchanged, and let Connect
      // accept or reject them.
      yield received;
      return;
    }
    if (this.#call.isZstd && received[0] === IS_COMPRESSED) {
      const message = decodeMessage(this.#handler.method.input, new Uint8Array(0));
      this.#call.contextValues.set(receivedMessageKey, { message, bytes: content, compression: "zstd" });
      yield new Uint8Array(ENVELOPE_BYTES);
      return;
    }
    const isGzip = this.#call.isGzip && (received[0]! & IS_COMPRESSED) !== 0;
    const unpacked = await withConnectErrors(() => this.#unpack(content, isGzip));
    const envelope = new DataView(new ArrayBuffer(ENVELOPE_BYTES));
    envelope.setUint8(0, isGzip ? received[0]! & ~IS_COMPRESSED : received[0]!);
    envelope.setUint32(1, unpacked.length);
    yield new Uint8Array(envelope.buffer);
    yield unpacked;
  }

  async #receive(): Promise<Uint8Array> {
    const { body, contextValues } = this.#call;
    const maxBytes = this.#bounds.readMaxBytes + ENVELOPE_BYTES;
    const incoming = contextValues.get(incomingRequestKey);
    if (incoming) return readBody(incoming, maxBytes);
    // A call through the gateway has no request of its own, and is in memory already.
    const whole = Buffer.concat(await Array.fromAsync(body));
    if (whole.length > maxBytes) throw tooLarge(whole.length, maxBytes);
    return whole;
  }

  /**
   * Decompresses and checks a message. Returns the bytes to hand to Connect, which are just an
   * empty placeholder if we have already decoded the message ourselves.
   */
  async #unpack(received: Uint8Array, isGzip: boolean): Promise<Uint8Array> {
    const { readMaxBytes, maxFields, jsonToBinary } = this.#bounds;
    // Reserve the memory before decompressing. Otherwise, several concurrent requests could
    // together exceed the memory limit.
    const incoming = this.#call.contextValues.get(incomingRequestKey);
    if (isGzip) countBytes(incoming, Math.min(statedSize(received), readMaxBytes));
    const content = isGzip ? await gzipCompression.decompress(received, readMaxBytes) : received;
    this.#call.contextValues.set(sentMessageKey, { bytes: content, isJson: this.#call.isJson });
    if (content.length <= SMALL_BYTES) return content;
    const { isJson, contextValues, signal } = this.#call;
    const tenant = fairnessKeyOf(contextValues.get(tenantsKey));
    if (!isJson) return this.#decode(content);
    if (jsonToBinary) return this.#decode(await jsonToBinary(content, tenant, signal, this.#handler.method));
    checkJsonDecodeCost(content, maxFields);
    return content;
  }

  #decode(bytes: Uint8Array): Uint8Array {
    const { input } = this.#handler.method;
    checkBinaryDecodeCost(input, bytes, this.#bounds.maxFields);
    this.#call.contextValues.set(receivedMessageKey, { message: decodeMessage(input, bytes), bytes });
    return this.#call.isJson ? EMPTY_JSON : new Uint8Array(0);
  }
}

const EMPTY_JSON = new TextEncoder().encode("{}");

function lengthIn(received: Uint8Array): number {
  return received.length < ENVELOPE_BYTES
    ? 0
    : new DataView(received.buffer, received.byteOffset).getUint32(1);
}

function notOneMessage(received: Uint8Array): ConnectError {
  return toConnectError(
    new RejectedError({
      reason: "invalid_request",
      problem: `expected exactly one message: stated_bytes=${lengthIn(received)} received_bytes=${received.length - ENVELOPE_BYTES}`,
    }),
  );
}

/**
 * Runs `work` and converts any error to a `ConnectError`. Connect would otherwise hide the error's
 * message from the client.
 */
async function withConnectErrors<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw toConnectError(error);
  }
}
