import { create, fromBinary, toBinary, type MessageInitShape } from "@bufbuild/protobuf";
import { assertNever, InvalidArgumentError } from "@hearth/errors";
import { AppendSchema, FrameSchema, RaftMessageSchema, type Frame } from "@hearth/proto/hearth/raft/v1";
import { bytesTag, WireReader } from "@hearth/columns/protobuf";
import { binaryOptions } from "@hearth/rpc";
import { ByteWriter } from "@hearth/columns";
import { FRAME_HEAD_BYTES, MAX_FRAME_BYTES, MAX_FRAME_MESSAGES, MAX_REQUEST_BYTES } from "./frame-limits.ts";
import type { AppendMessage, AppendResponseMessage, FrameMessage, FrameContext } from "./frame-message.ts";
import { InvalidFrameError } from "./invalid-frame-error.ts";
import { decodeBody } from "./wire-bodies.ts";
import { encodeEntries } from "./wire-entries.ts";

/**
 * Encodes and decodes Raft messages. All incoming messages are validated here before they reach the
 * Raft core.
 */

type Body = MessageInitShape<typeof RaftMessageSchema>["body"];

const MESSAGES_TAG = bytesTag(FrameSchema.field.messages.number);
const APPEND_TAG = bytesTag(RaftMessageSchema.field.append.number);
const ENTRIES_TAG = bytesTag(AppendSchema.field.entries.number);

/**
 * Encodes a batch of messages as one frame.
 *
 * @param messages - the messages to encode. They must share the same sender and receiver, because
 *   only the envelope carries that information. The entries of Append messages must already be
 *   loaded.
 * @throws if a number is out of range, which indicates a bug in the sender.
 */
export function encodeFrame(messages: readonly FrameMessage[]): Uint8Array {
  return Buffer.concat(messages.flatMap((message) => encodeMessage(message)));
}

/**
 * Decodes and validates a frame. If any message is invalid, the whole frame is rejected. Entry
 * payloads are views into `bytes`.
 *
 * @throws {InvalidFrameError} with the name of the invalid field. No other kind of error is thrown,
 *   regardless of the input.
 */
export function decodeFrame(bytes: Uint8Array, context: FrameContext): FrameMessage[] {
  if (bytes.length > MAX_REQUEST_BYTES) throw new InvalidFrameError("frame", "too large");
  const { messages } = readFrame(bytes);
  const decoded = messages.map((message, at) => decodeBody(`messages[${at}]`, message, context));
  if (bytes.length > MAX_FRAME_BYTES + FRAME_HEAD_BYTES && !isOneEntry(decoded)) {
    throw new InvalidFrameError("frame", "too large");
  }
  return decoded;
}

function readFrame(bytes: Uint8Array): Frame {
  try {
    const count = countMessages(bytes);
    if (count < 1 || count > MAX_FRAME_MESSAGES) {
      throw new InvalidFrameError("messages", `expected 1 to ${MAX_FRAME_MESSAGES}, got ${count}`);
    }
    return fromBinary(FrameSchema, bytes, binaryOptions);
  } catch (error) {
    if (error instanceof InvalidFrameError) throw error;
    throw new InvalidFrameError("frame", "cannot be decoded", { cause: error });
  }
}

/**
 * Counts the messages in a frame without decoding them. The count must be checked first, because an
 * empty message is only two bytes on the wire but uses far more memory once decoded.
 */
function countMessages(bytes: Uint8Array): number {
  const reader = new WireReader(bytes, { subject: "frame" });
  let count = 0;
  while (reader.position < bytes.length) {
    const tag = reader.uint32();
    if (tag === MESSAGES_TAG) count++;
    reader.skip(tag, bytes.length);
  }
  reader.closeAt(bytes.length);
  return count;
}

function isOneEntry(messages: readonly FrameMessage[]): boolean {
  const [first] = messages;
  return messages.length === 1 && first?.type === "append" && first.entries.length === 1;
}

/**
 * Encodes a frame that holds a single message. Several such frames can be concatenated into one
 * valid frame. The bytes are returned as a list of parts, so that the encoded entries are copied
 * only once, when the caller joins the parts.
 */
function encodeMessage(message: FrameMessage): Uint8Array[] {
  const term = BigInt(message.term);
  if (message.type === "append") {
    const head = toBinary(RaftMessageSchema, create(RaftMessageSchema, { term }));
    return nested(MESSAGES_TAG, [head, ...nested(APPEND_TAG, encodeAppend(message))]);
  }
  const body = encodeBody(message);
  const whole = create(RaftMessageSchema, { term, ...(body && { body }) });
  return [toBinary(FrameSchema, create(FrameSchema, { messages: [whole] }))];
}

function encodeAppend({ prev, commit, entries, rangeEnd }: AppendMessage): Uint8Array[] {
  if (rangeEnd !== undefined)
    throw new InvalidArgumentError("the entries of an Append must be loaded before sending");
  const { index, term, chain } = prev;
  const place = { index: BigInt(index), term: BigInt(term), chain };
  const head = toBinary(AppendSchema, create(AppendSchema, { prev: place, commit: BigInt(commit) }));
  return entries.length === 0 ? [head] : [head, ...nested(ENTRIES_TAG, [encodeEntries(prev, entries)])];
}

/** Encodes a length-delimited field whose content is the concatenation of `parts`. */
function nested(tag: number, parts: readonly Uint8Array[]): Uint8Array[] {
  const head = new ByteWriter(8);
  head.integer(tag);
  head.integer(parts.reduce((sum, part) => sum + part.length, 0));
  return [head.written(), ...parts];
}

function encodeBody(message: Exclude<FrameMessage, AppendMessage>): Body {
  switch (message.type) {
    case "pre-vote":
      return { case: "preVote", value: lastOf(message) };
    case "pre-vote-response":
      return { case: "preVoteResponse", value: { isGranted: message.isGranted } };
    case "vote":
      return { case: "vote", value: { ...lastOf(message), isTransfer: message.isTransfer } };
    case "vote-response":
      return { case: "voteResponse", value: { isGranted: message.isGranted } };
    case "append-response":
      return encodeAppendResponse(message);
    case "heartbeat":
      return {
        case: "heartbeat",
        value: { commit: BigInt(message.commit), readId: BigInt(message.readId) },
      };
    case "heartbeat-response": {
      const { readId, lastIndex, bootId } = message;
      const value = { readId: BigInt(readId), lastIndex: BigInt(lastIndex), bootId: BigInt(bootId) };
      return { case: "heartbeatResponse", value };
    }
    case "stale-term":
      return { case: "staleTerm", value: {} };
    case "read-index": {
      const { readId, bootId } = message;
      return { case: "readIndex", value: { readId: BigInt(readId), bootId: BigInt(bootId) } };
    }
    case "read-index-response": {
      const { readId, bootId, index } = message;
      const value = { readId: BigInt(readId), bootId: BigInt(bootId), index: BigInt(index) };
      return { case: "readIndexResponse", value };
    }
    case "timeout-now":
      return { case: "timeoutNow", value: {} };
    default:
      return assertNever(message);
  }
}

function lastOf(message: { lastIndex: number; lastTerm: number }): { lastIndex: bigint; lastTerm: bigint } {
  return { lastIndex: BigInt(message.lastIndex), lastTerm: BigInt(message.lastTerm) };
}

function encodeAppendResponse(message: AppendResponseMessage): Body {
  const { rejection, matchIndex, lastIndex, bootId } = message;
  return {
    case: "appendResponse",
    value: {
      matchIndex: BigInt(matchIndex),
      lastIndex: BigInt(lastIndex),
      bootId: BigInt(bootId),
      ...(rejection === undefined
        ? {}
        : {
            rejection: {
              index: BigInt(rejection.index),
              hintIndex: BigInt(rejection.hintIndex),
              hintTerm: BigInt(rejection.hintTerm),
            },
          }),
    },
  };
}
