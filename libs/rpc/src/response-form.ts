import { create, type DescMessage, fromBinary, type MessageShape } from "@bufbuild/protobuf";
import { BinaryReader } from "@bufbuild/protobuf/wire";
import { type ContextKey, createContextKey } from "@connectrpc/connect";
import { assertNever } from "@hearth/errors";
import { type Encoding, releaseBytes } from "@hearth/runtime";

/**
 * Tells an RPC handler whether it may return its response already encoded. Encoding a large
 * response directly is much cheaper than building a message object first. The handler may always
 * return a normal message instead.
 */
export type ResponseForm =
  /** The handler must return a normal message. */
  | { readonly type: "message" }
  /**
   * The response is sent as binary protobuf, so the handler may return an {@link encodedMessage}.
   */
  | { readonly type: "binary" }
  /**
   * The response is sent as JSON. The handler may pass UTF-8 encoded JSON to `write`, in which case
   * the handler's return value is ignored.
   */
  | { readonly type: "json"; readonly write: (json: Uint8Array) => void };

/**
 * The context key for a call's {@link ResponseForm}. The server sets this context value when the
 * handler is allowed to return a pre-encoded response.
 */
export const responseFormKey: ContextKey<ResponseForm> = createContextKey<ResponseForm>(
  { type: "message" },
  { description: "response form" },
);

/**
 * Wraps encoded bytes in a message object, so that they can be returned or embedded in another
 * message without being decoded. All fields of the wrapper appear empty, and it can only be
 * serialized in the binary format.
 *
 * @param bytes - the encoded message, which is not copied.
 */
export function encodedMessage<D extends DescMessage>(schema: D, bytes: Uint8Array): MessageShape<D> {
  const message = create(schema);
  if (bytes.length === 0) return message;
  const reader = new BinaryReader(bytes);
  const [no, wireType] = reader.tag();
  // The encoder writes an unknown field as its tag followed by its raw data. If we store everything
  // after the first tag as one unknown field, the encoder reproduces the original bytes.
  message.$unknown = [{ no, wireType, data: bytes.subarray(reader.pos) }];
  return message;
}

/**
 * Produces a response in the encoding that the client expects. `fetch` encodes the message,
 * possibly on a worker thread. If the transport allows it, the encoded bytes are sent straight to
 * the client without being decoded.
 *
 * @param wrapper - the JSON text to put before and after the message when the message is nested
 *   inside a larger response. The fetched bytes are then copied and freed.
 * @returns the response message, which may be just a placeholder for the encoded bytes. See
 *   `ResponseForm`.
 */
export async function preEncodedResponse<Desc extends DescMessage>(
  schema: Desc,
  { responseForm }: { readonly responseForm: ResponseForm },
  fetch: (format: Encoding) => Promise<Uint8Array>,
  wrapper: readonly [before: string, after: string] = ["", ""],
): Promise<MessageShape<Desc>> {
  switch (responseForm.type) {
    case "message":
      return fromBinary(schema, await fetch("binary"));
    case "binary":
      return encodedMessage(schema, await fetch("binary"));
    case "json": {
      const [before, after] = wrapper;
      const json = await fetch("json");
      responseForm.write(
        before === "" ? json : Buffer.concat([Buffer.from(before), json, Buffer.from(after)]),
      );
      if (before !== "") releaseBytes(json);
      return create(schema);
    }
    default:
      return assertNever(responseForm);
  }
}
