import { create, type DescMessage, fromBinary, type MessageShape } from "@bufbuild/protobuf";
import { assertNever } from "@hearth/errors";
import { encodedMessage } from "@hearth/rpc";
import { type Clock, Turns } from "@hearth/runtime";

import type { MessageFormat } from "../merge/message-format.ts";
import type { QueryCall } from "../query-frontend.ts";

/**
 * Produces a response in the encoding that the client expects. `fetch` encodes the message,
 * possibly on a worker thread. If the transport allows it, the encoded bytes are sent straight to
 * the client without being decoded.
 *
 * @param wrapper - the JSON text to put before and after the message when the message is nested
 *   inside a larger response.
 * @returns the response message, which may be just a placeholder for the encoded bytes. See
 *   `AnswerForm`.
 */
export async function writtenAnswer<Desc extends DescMessage>(
  schema: Desc,
  { answerForm }: Pick<QueryCall, "answerForm">,
  fetch: (format: MessageFormat) => Promise<Uint8Array>,
  wrapper: readonly [before: string, after: string] = ["", ""],
): Promise<MessageShape<Desc>> {
  switch (answerForm.type) {
    case "message":
      return fromBinary(schema, await fetch("binary"));
    case "binary":
      return encodedMessage(schema, await fetch("binary"));
    case "json": {
      const [before, after] = wrapper;
      const json = await fetch("json");
      answerForm.write(before === "" ? json : Buffer.concat([Buffer.from(before), json, Buffer.from(after)]));
      return create(schema);
    }
    default:
      return assertNever(answerForm);
  }
}

/**
 * The JSON text that goes before and after an encoded flame graph or diff to form the complete
 * response.
 */
export const FLAME_GRAPH_WRAPPER = ['{"flamegraph":', "}"] as const;

/**
 * Builds the response for an encoded tree. For JSON clients we write the body ourselves, because
 * Connect's base64 encoder is fifty times slower than Node's.
 */
export async function treeAnswer(
  tree: Uint8Array,
  { answerForm }: QueryCall,
  clock: Clock,
): Promise<{ readonly tree?: Uint8Array }> {
  if (answerForm.type !== "json" || tree.length === 0) return { tree };
  const turns = new Turns(clock);
  const bytes = Buffer.from(tree.buffer, tree.byteOffset, tree.length);
  const json = Buffer.allocUnsafe('{"tree":""}'.length + 4 * Math.ceil(tree.length / 3));
  let end = json.write('{"tree":"');
  for (let at = 0; at < bytes.length; at += BASE64_SLICE_BYTES) {
    await turns.pass();
    end += json.write(bytes.toString("base64", at, at + BASE64_SLICE_BYTES), end, "latin1");
  }
  json.write('"}', end);
  answerForm.write(json);
  return {};
}

/**
 * The number of bytes to base64-encode at a time. It must be a multiple of three, so that only the
 * last slice ends in padding.
 */
const BASE64_SLICE_BYTES = 3 * 2 ** 18;
