import { create, type DescMessage, type MessageShape } from "@bufbuild/protobuf";
import { BinaryReader } from "@bufbuild/protobuf/wire";
import { type ContextKey, createContextKey } from "@connectrpc/connect";

/**
 * Tells an RPC handler whether it may return its response already encoded. Encoding a large
 * response directly is much cheaper than building a message object first. The handler may always
 * return a normal message instead.
 */
export type AnswerForm =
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
 * The context key for a call's {@link AnswerForm}. The server sets this context value when the
 * handler is allowed to return a pre-encoded response.
 */
export const answerFormKey: ContextKey<AnswerForm> = createContextKey<AnswerForm>(
  { type: "message" },
  { description: "answer form" },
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
