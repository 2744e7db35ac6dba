import type { IncomingMessage, ServerResponse } from "node:http";
import { buffer } from "node:stream/consumers";

import { Code, ConnectError } from "@connectrpc/connect";
import {
  type UniversalHandler,
  type UniversalServerRequest,
  type UniversalServerResponse,
  createAsyncIterable,
} from "@connectrpc/connect/protocol";
import { errorFromJsonBytes, errorToJsonBytes } from "@connectrpc/connect/protocol-connect";
import {
  findTrailerError,
  headerStatusDetailsBin,
  setTrailerStatus,
} from "@connectrpc/connect/protocol-grpc";
import { shorten } from "@hearth/errors";
import { errorInfoOf, gzipCompression, httpStatusOf, rejectionIn } from "@hearth/rpc";

import { incomingRequestKey } from "../limits/bounded-requests.ts";
import { discardUnreadBody } from "../limits/read-body.ts";
import { connectFailure, libraryRejection, noteFailure } from "../observation/observed-requests.ts";

/**
 * The maximum length of an error message. We truncate longer messages because gRPC sends them in a
 * trailer, and an oversized trailer breaks the whole connection.
 */
const MAX_MESSAGE_CHARACTERS = 7000;
const MAX_WORD_CHARACTERS = 1000;
/**
 * The maximum length of a gRPC status with its details, which repeat the message. Many clients
 * accept only 8 KiB of trailers, so we leave out details that do not fit.
 */
const MAX_STATUS_CHARACTERS = 7500;

/**
 * Wraps a handler to work around three problems in Connect.
 *
 * First, Connect reports an undecodable body as `internal`, which makes agents retry forever. We
 * change the code to `invalid_argument`, and add the details that Connect's own errors lack. These
 * errors are raised before any interceptor runs, so we have to rewrite the response itself.
 *
 * Second, Connect writes the response even if the client has disconnected. We drop it in that case.
 *
 * Third, it keeps the body of a call that it has rejected, until the response has been sent.
 */
export function withConnectCorrections(handler: UniversalHandler): UniversalHandler {
  const corrected = async (request: UniversalServerRequest): Promise<UniversalServerResponse> => {
    const response = correctGrpc(request, await correctConnect(request, await handler(request)));
    if (response.body === undefined) return response;
    const incoming = request.contextValues?.get(incomingRequestKey);
    return { ...response, body: untilDisconnected(response.body, incoming, request.signal) };
  };
  return Object.assign(corrected, handler);
}

/**
 * Connect's plugin for Fastify prints a stack trace for every failure but `aborted`, and has no
 * option to stop that. A write fails when the client has hung up, often with EPIPE or ECANCELED,
 * which the plugin takes for internal errors. So we report all failed writes as `aborted`.
 */
export function abortOnFailedWrite(response: ServerResponse): void {
  const write = response.write.bind(response);
  response.write = ((chunk: Uint8Array, encoding: BufferEncoding, done?: (error?: Error | null) => void) =>
    write(chunk, encoding, (error) =>
      done?.(error && new ConnectError(error.message, Code.Aborted)),
    )) as typeof write;
}

async function* untilDisconnected(
  body: AsyncIterable<Uint8Array>,
  incoming: IncomingMessage | undefined,
  gone: AbortSignal,
): AsyncIterable<Uint8Array> {
  for await (const chunk of body) {
    if (gone.aborted) return;
    discardUnreadBody(incoming);
    yield chunk;
  }
  discardUnreadBody(incoming);
}

async function correctConnect(
  request: UniversalServerRequest,
  response: UniversalServerResponse,
): Promise<UniversalServerResponse> {
  const { status } = response;
  const isError = status >= 400 && response.header?.get("content-type") === "application/json";
  if (!isError || response.body === undefined) return response;
  const header = new Headers(response.header);
  const sent = await buffer(response.body);
  const body = header.has("content-encoding") ? await gzipCompression.decompress(sent, Infinity) : sent;
  const error = correctError(errorFromJsonBytes(body, undefined, new ConnectError("")), withoutLongValues);
  noteFailure(request.contextValues?.get(incomingRequestKey), connectFailure(error));
  const corrected = errorToJsonBytes(error, undefined);
  header.delete("content-encoding");
  header.set("content-length", String(corrected.length));
  return {
    ...response,
    status: status === 500 ? httpStatusOf(error.code) : status,
    header,
    body: createAsyncIterable([corrected]),
  };
}

/** Returns a copy of an error with the right code, its details, and a message that `fit` cut. */
function correctError(error: ConnectError, fit: (message: string) => string): ConnectError {
  const added = rejectionIn(error) ? undefined : libraryRejection(error);
  const code = added?.reason === "invalid_request" ? Code.InvalidArgument : error.code;
  const corrected = new ConnectError(fit(error.rawMessage), code);
  corrected.details = added ? [...error.details, errorInfoOf(added)] : error.details;
  return corrected;
}

/**
 * Truncates overly long values in an error message. This is needed because Connect's own messages
 * quote invalid input in full.
 */
function withoutLongValues(message: string): string {
  if (message.length > MAX_MESSAGE_CHARACTERS) return shorten(message);
  return message.replaceAll(/\S+/gu, (word) => (word.length > MAX_WORD_CHARACTERS ? shorten(word) : word));
}

/**
 * Corrects the status of a gRPC response. The status is sent in the trailers, which are not final
 * until the body has ended. We therefore wait for the end of the body and then edit the trailers in
 * place.
 */
function correctGrpc(
  request: UniversalServerRequest,
  response: UniversalServerResponse,
): UniversalServerResponse {
  const { body, trailer } = response;
  if (body === undefined || trailer === undefined) return response;
  return { ...response, body: thenCorrectTrailer(request, body, trailer) };
}

async function* thenCorrectTrailer(
  request: UniversalServerRequest,
  body: AsyncIterable<Uint8Array>,
  trailer: Headers,
): AsyncIterable<Uint8Array> {
  yield* body;
  const error = findTrailerError(trailer);
  if (error === undefined) return;
  setTrailerStatus(
    trailer,
    correctError(error, (message) => message),
  );
  const length = (name: string): number => trailer.get(name)?.length ?? 0;
  if (length("grpc-message") > MAX_MESSAGE_CHARACTERS)
    setTrailerStatus(trailer, correctError(error, shorten));
  noteFailure(
    request.contextValues?.get(incomingRequestKey),
    connectFailure(findTrailerError(trailer) ?? error),
  );
  if (length("grpc-message") + length(headerStatusDetailsBin) > MAX_STATUS_CHARACTERS)
    trailer.delete(headerStatusDetailsBin);
}
