import { buffer } from "node:stream/consumers";
import { promisify } from "node:util";
import { gunzip } from "node:zlib";

import { Code } from "@connectrpc/connect";
import {
  type UniversalHandler,
  type UniversalServerRequest,
  type UniversalServerResponse,
  createAsyncIterable,
} from "@connectrpc/connect/protocol";
import { codeFromString, codeToString } from "@connectrpc/connect/protocol-connect";
import { shorten } from "@hearth/errors";

import { incomingRequestKey } from "../limits/bounded-requests.ts";
import { noteFailure } from "../observation/observed-requests.ts";

/** Start of Connect's error message for a request that cannot be decoded. */
const UNREADABLE = "parse binary: ";

/**
 * The maximum length of an error message. We truncate longer messages because gRPC sends them in a
 * trailer, and an oversized trailer breaks the whole connection.
 */
const MAX_MESSAGE_CHARACTERS = 7000;
const MAX_WORD_CHARACTERS = 1000;

const gunzipAsync = promisify(gunzip);

/**
 * Wraps a handler to work around two problems in Connect.
 *
 * First, Connect reports an undecodable body as `internal`, which makes agents retry forever. We
 * change the code to `invalid_argument`. The error is raised before any interceptor runs, so we
 * have to rewrite the response itself.
 *
 * Second, Connect's Fastify plugin writes the response even if the client has disconnected, and
 * prints a stack trace when the write fails. We drop the response in that case.
 */
export function withConnectCorrections(handler: UniversalHandler): UniversalHandler {
  const corrected = async (request: UniversalServerRequest): Promise<UniversalServerResponse> => {
    const response = correctGrpc(await correctConnect(request, await handler(request)));
    return response.body ? { ...response, body: untilDisconnected(response.body, request.signal) } : response;
  };
  return Object.assign(corrected, handler);
}

async function* untilDisconnected(
  body: AsyncIterable<Uint8Array>,
  gone: AbortSignal,
): AsyncIterable<Uint8Array> {
  for await (const chunk of body) {
    if (gone.aborted) return;
    yield chunk;
  }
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
  const body = header.has("content-encoding") ? await gunzipAsync(sent) : sent;
  const error = JSON.parse(body.toString("utf8")) as { code?: string; message?: string };
  const { message = "" } = error;
  const isUnreadable = status === 500 && message.startsWith(UNREADABLE);
  if (isUnreadable) error.code = codeToString(Code.InvalidArgument);
  if (message !== "") error.message = withoutLongValues(message);
  noteFailure(request.contextValues?.get(incomingRequestKey), {
    code: codeFromString(error.code ?? "") ?? Code.Unknown,
    message: error.message ?? "",
  });
  const corrected = Buffer.from(JSON.stringify(error));
  header.delete("content-encoding");
  header.set("content-length", String(corrected.length));
  return { ...response, status: isUnreadable ? 400 : status, header, body: createAsyncIterable([corrected]) };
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
function correctGrpc(response: UniversalServerResponse): UniversalServerResponse {
  const { body, trailer } = response;
  if (body === undefined || trailer === undefined) return response;
  return { ...response, body: thenCorrectTrailer(body, trailer) };
}

async function* thenCorrectTrailer(
  body: AsyncIterable<Uint8Array>,
  trailer: Headers,
): AsyncIterable<Uint8Array> {
  yield* body;
  const message = trailer.get("grpc-message") ?? "";
  if (message.length > MAX_MESSAGE_CHARACTERS)
    trailer.set("grpc-message", encodeURIComponent(shorten(decodeURIComponent(message))));
  if (
    trailer.get("grpc-status") === String(Code.Internal) &&
    message.startsWith(encodeURIComponent(UNREADABLE))
  ) {
    trailer.set("grpc-status", String(Code.InvalidArgument));
  }
}
