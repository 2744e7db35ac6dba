import { Code, ConnectError } from "@connectrpc/connect";
import type {
  UniversalHandler,
  UniversalServerRequest,
  UniversalServerResponse,
} from "@connectrpc/connect/protocol";
import { errorToJsonBytes } from "@connectrpc/connect/protocol-connect";
import { createAsyncIterable } from "@connectrpc/connect/protocol";
import { shorten } from "@hearth/errors";

/** Start of Connect's error message for a request that cannot be decoded. */
const UNREADABLE = "parse binary: ";

/** Connect quotes invalid values in full, and an oversized trailer ends the whole connection. */
const MAX_TRAILER_CHARACTERS = 7000;

/**
 * Corrects two responses of Connect.
 *
 * If a body cannot be decoded, Connect returns `internal`, which makes agents retry forever. It
 * must be `invalid_argument`. The error occurs before any interceptor runs, so the response itself
 * is changed.
 *
 * If the client has disconnected, Connect's Fastify plugin still writes the response, and prints a
 * stack trace when that fails. The response is dropped instead.
 */
export function withConnectCorrections(handler: UniversalHandler): UniversalHandler {
  const corrected = async (request: UniversalServerRequest): Promise<UniversalServerResponse> => {
    const response = correctGrpc(await correctConnect(await handler(request)));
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

async function correctConnect(response: UniversalServerResponse): Promise<UniversalServerResponse> {
  const isInternal = response.status === 500 && response.header?.get("content-type") === "application/json";
  if (!isInternal || response.body === undefined || response.header?.has("content-encoding")) return response;
  const chunks: Uint8Array[] = [];
  for await (const chunk of response.body) chunks.push(chunk);
  const body = Buffer.concat(chunks);
  const message = messageOf(body);
  if (!message.startsWith(UNREADABLE)) return { ...response, body: createAsyncIterable([body]) };
  const error = errorToJsonBytes(new ConnectError(message, Code.InvalidArgument), undefined);
  const header = new Headers(response.header);
  header.set("content-length", String(error.length));
  return { ...response, status: 400, header, body: createAsyncIterable([error]) };
}

function messageOf(body: Buffer): string {
  const { message } = JSON.parse(body.toString("utf8")) as { message?: unknown };
  return typeof message === "string" ? message : "";
}

/**
 * gRPC returns the status in trailers, which are complete only after the body. They are changed in
 * place at that point.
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
  if (message.length > MAX_TRAILER_CHARACTERS)
    trailer.set("grpc-message", encodeURIComponent(shorten(decodeURIComponent(message))));
  if (
    trailer.get("grpc-status") === String(Code.Internal) &&
    message.startsWith(encodeURIComponent(UNREADABLE))
  ) {
    trailer.set("grpc-status", String(Code.InvalidArgument));
  }
}
