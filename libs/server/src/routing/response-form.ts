import { createContextValues } from "@connectrpc/connect";
import {
  type Compression,
  compressionNegotiate,
  createAsyncIterable,
  type UniversalHandler,
  type UniversalServerRequest,
  type UniversalServerResponse,
} from "@connectrpc/connect/protocol";
import { type ResponseForm, responseFormKey } from "@hearth/rpc";

/**
 * Matches the binary content types of Connect, gRPC and gRPC-Web. A request with such a type gets a
 * binary response.
 */
const BINARY = /^application\/(?:proto|grpc(?:-web)?(?:\+proto)?)$/iu;

/** Matches the Connect protocol's JSON content type. */
const PLAIN_JSON = /^application\/json(?:; ?charset=utf-?8)?$/iu;

/** Matches the JSON content types of gRPC and gRPC-Web, which put a header before each message. */
const FRAMED_JSON = /^application\/grpc(?:-web)?\+json(?:; ?charset=utf-?8)?$/iu;
const FRAME_HEADER_BYTES = 5;
const IS_TRAILER = 0x80;

/** The minimum size at which a response is compressed. Connect uses the same threshold. */
const MIN_COMPRESSED_BYTES = 1024;

/**
 * Wraps a handler so that the method's implementation can return a pre-encoded response (see {@link
 * responseFormKey}). If the implementation writes its own JSON, we send that JSON and ignore the
 * returned message.
 */
export function withResponseForm(handler: UniversalHandler, compressions: Compression[]): UniversalHandler {
  const withForm = async (request: UniversalServerRequest): Promise<UniversalServerResponse> => {
    const contentType = contentTypeOf(request);
    if (BINARY.test(contentType)) return handler(withFormInContext(request, { type: "binary" }));
    const isFramed = FRAMED_JSON.test(contentType);
    if (!isFramed && !PLAIN_JSON.test(contentType)) return handler(request);
    let json: Uint8Array | undefined;
    const write = (written: Uint8Array): void => {
      json = written;
    };
    const response = await handler(withFormInContext(request, { type: "json", write }));
    if (isFramed && response.body) return { ...response, body: withFrame(response.body, () => json) };
    return json && response.status === 200
      ? withBody(response, json, request.header, compressions)
      : response;
  };
  return Object.assign(withForm, handler);
}

/** A GET request names its format in the query string instead of a header. */
function contentTypeOf({ method, header, url }: UniversalServerRequest): string {
  if (method === "POST") return header.get("content-type") ?? "";
  return `application/${new URL(url).searchParams.get("encoding")}`;
}

/** Replaces the message in a gRPC response with the JSON that was written, if there is any. */
async function* withFrame(
  frames: AsyncIterable<Uint8Array>,
  written: () => Uint8Array | undefined,
): AsyncGenerator<Uint8Array> {
  for await (const frame of frames) {
    const json = written();
    if (json === undefined || (frame[0]! & IS_TRAILER) !== 0) {
      yield frame;
      continue;
    }
    // The flags stay 0, because gRPC allows uncompressed messages in any response.
    const header = Buffer.alloc(FRAME_HEADER_BYTES);
    header.writeUInt32BE(json.length, 1);
    yield header;
    yield json;
  }
}

function withFormInContext(request: UniversalServerRequest, form: ResponseForm): UniversalServerRequest {
  const contextValues = request.contextValues ?? createContextValues();
  return { ...request, contextValues: contextValues.set(responseFormKey, form) };
}

/** Replaces the body of `response` with `content`, compressing it just as Connect would. */
async function withBody(
  response: UniversalServerResponse,
  content: Uint8Array,
  requestHeader: Headers,
  compressions: Compression[],
): Promise<UniversalServerResponse> {
  const accepted = requestHeader.get("accept-encoding");
  const requested = requestHeader.get("content-encoding");
  const compression = compressionNegotiate(compressions, requested, accepted, "accept-encoding").response;
  const isCompressed = compression !== null && content.length >= MIN_COMPRESSED_BYTES;
  const body = isCompressed ? await compression.compress(content) : content;
  const header = new Headers(response.header);
  if (isCompressed) header.set("content-encoding", compression.name);
  header.set("content-length", String(body.length));
  return { ...response, header, body: createAsyncIterable([body]) };
}
