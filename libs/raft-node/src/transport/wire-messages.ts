/**
 * Encodes and decodes Raft messages. All incoming messages are validated here before they reach the
 * Raft core.
 */
import { create, fromBinary, toBinary, type MessageInitShape } from "@bufbuild/protobuf";
import { assertNever, InvalidArgumentError } from "@hearth/errors";
import {
  AppendSchema,
  FrameSchema,
  RaftMessageSchema,
  type Frame,
  type Append,
  type AppendResponse,
  type Position,
  type RaftMessage,
} from "@hearth/proto/hearth/raft/v1";
import { bytesTag, WireReader } from "@hearth/columns/protobuf";
import { binaryOptions } from "@hearth/rpc";
import { ByteWriter } from "@hearth/columns";
import {
  FRAME_HEAD_BYTES,
  MAX_FRAME_BYTES,
  MAX_FRAME_MESSAGES,
  MAX_REQUEST_BYTES,
  type AppendMessage,
  type AppendResponseMessage,
  type FrameMessage,
  type FrameContext,
  InvalidFrameError,
  required,
  safeInteger,
} from "./frame.ts";
import { encodeEntries, decodeEntries } from "./wire-entries.ts";
import type { LogPosition, Message } from "@hearth/raft";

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

/** Sender, receiver and term of a message. */
type Head = Pick<Message, "from" | "to" | "term">;

/**
 * Decodes a position in the log.
 *
 * @throws {InvalidFrameError} if the position is missing or out of range.
 */
export function decodePosition(field: string, position: Position | undefined): LogPosition {
  const { index, term, chain } = required(field, position);
  return { ...safeIntegers(field, { index, term }, ["index", "term"]), chain };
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

/**
 * Decodes and validates a single message from a frame (a batch of Raft messages).
 *
 * @param field - the field path to use in error messages.
 * @throws {InvalidFrameError} if the message is invalid.
 */
function decodeBody(field: string, message: RaftMessage, context: FrameContext): FrameMessage {
  const head: Head = { from: context.from, to: context.to, term: safeInteger(`${field}.term`, message.term) };
  const { body } = message;
  const integers = <K extends string>(values: Readonly<Record<K, bigint>>, names: readonly K[]) =>
    safeIntegers(`${field}.${body.case}`, values, names);
  switch (body.case) {
    case "preVote":
      return { type: "pre-vote", ...head, ...integers(body.value, ["lastIndex", "lastTerm"]) };
    case "preVoteResponse":
      return { type: "pre-vote-response", ...head, isGranted: body.value.isGranted };
    case "vote": {
      const { isTransfer } = body.value;
      return { type: "vote", ...head, ...integers(body.value, ["lastIndex", "lastTerm"]), isTransfer };
    }
    case "voteResponse":
      return { type: "vote-response", ...head, isGranted: body.value.isGranted };
    case "append":
      return decodeAppend(`${field}.append`, head, body.value, context);
    case "appendResponse":
      return decodeAppendResponse(`${field}.appendResponse`, head, body.value);
    case "heartbeat":
      return { type: "heartbeat", ...head, ...integers(body.value, ["commit", "readId"]) };
    case "heartbeatResponse": {
      const numbers = integers(body.value, ["readId", "lastIndex", "bootId"]);
      return { type: "heartbeat-response", ...head, ...numbers };
    }
    case "staleTerm":
      return { type: "stale-term", ...head };
    case "readIndex":
      return { type: "read-index", ...head, ...integers(body.value, ["readId", "bootId"]) };
    case "readIndexResponse": {
      const numbers = integers(body.value, ["readId", "bootId", "index"]);
      return { type: "read-index-response", ...head, ...numbers };
    }
    case "timeoutNow":
      return { type: "timeout-now", ...head };
    default:
      throw new InvalidFrameError(`${field}.body`, "missing, or from a newer version");
  }
}

function decodeAppend(field: string, head: Head, append: Append, context: FrameContext): AppendMessage {
  const prev = decodePosition(`${field}.prev`, append.prev);
  if (prev.term > head.term)
    throw new InvalidFrameError(`${field}.prev.term`, "greater than the message's term");
  const entryContext = { prev, term: head.term, chainOf: context.chainOf };
  return {
    type: "append",
    ...head,
    prev,
    commit: safeInteger(`${field}.commit`, append.commit),
    entries: decodeEntries(`${field}.entries`, append.entries, entryContext),
    rangeEnd: undefined,
  };
}

function decodeAppendResponse(field: string, head: Head, response: AppendResponse): AppendResponseMessage {
  const numbers = safeIntegers(field, response, ["matchIndex", "lastIndex", "bootId"]);
  const names = ["index", "hintIndex", "hintTerm"] as const;
  const rejection = response.rejection && safeIntegers(`${field}.rejection`, response.rejection, names);
  if (rejection && rejection.hintIndex > rejection.index) {
    throw new InvalidFrameError(`${field}.rejection.hintIndex`, "greater than the rejected index");
  }
  if (rejection && numbers.matchIndex !== 0) {
    throw new InvalidFrameError(`${field}.matchIndex`, "must be 0 in a rejection");
  }
  return { type: "append-response", ...head, ...numbers, rejection };
}

function safeIntegers<K extends string>(
  field: string,
  values: Readonly<Record<K, bigint>>,
  names: readonly K[],
): Record<K, number> {
  const pairs = names.map((name) => [name, safeInteger(`${field}.${name}`, values[name])]);
  return Object.fromEntries(pairs) as Record<K, number>;
}
