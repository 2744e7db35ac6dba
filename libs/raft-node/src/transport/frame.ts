/** A frame is a batch of Raft messages for one peer. Sender and receiver share its limits. */
import {
  type ChainFunction,
  type Message,
  type NodeId,
  entrySizeBytes,
  type LogEntry,
  type LogPosition,
} from "@hearth/raft";
import { InvalidArgumentError } from "@hearth/errors";

/**
 * A Raft message that can be sent in a frame (a batch of messages to one peer). This covers every
 * message type except snapshots, which are transferred separately.
 */
export type FrameMessage = Exclude<Message, { type: "install-snapshot" }>;
export type AppendMessage = Extract<Message, { type: "append" }>;
export type AppendResponseMessage = Extract<Message, { type: "append-response" }>;

/** Context for decoding and verifying a frame. */
export interface FrameContext {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly chainOf: ChainFunction;
}

/**
 * The maximum total size of the messages in a frame, as measured by {@link messageSizeBytes}. A log
 * entry that exceeds this limit is sent in a frame of its own.
 */
export const MAX_FRAME_BYTES = 1024 * 1024;
export const MAX_FRAME_MESSAGES = 1_024;
/**
 * The maximum payload size of a log entry. It allows 8 MiB for the command itself and leaves room
 * for the command's envelope.
 */
export const MAX_PAYLOAD_BYTES = 9 * 1024 * 1024;
/** An upper bound on the size of a message, not counting its log entries. */
const MESSAGE_HEAD_BYTES = 96;
/** An upper bound on the encoded size of a frame, not counting its entries. */
export const FRAME_HEAD_BYTES = 4 * 1024;
/** The maximum size of a snapshot chunk. */
export const MAX_CHUNK_BYTES = 1024 * 1024;
/**
 * The maximum size of an encoded request, which is enough for the largest possible entry plus
 * framing overhead.
 */
export const MAX_REQUEST_BYTES = MAX_PAYLOAD_BYTES + 64 * 1024;

/**
 * Returns the size of a message for the purposes of the frame size limit. This is an estimate, but
 * it is never smaller than the message's encoded size.
 */
export function messageSizeBytes(message: Message): number {
  if (message.type !== "append") return MESSAGE_HEAD_BYTES;
  return message.entries.reduce((sum, entry) => sum + entrySizeBytes(entry), MESSAGE_HEAD_BYTES);
}

/**
 * Thrown when another node sends an invalid request. Such a request indicates that the sender is
 * faulty or runs an incompatible version, and is rejected in its entirety.
 */
export class InvalidFrameError extends InvalidArgumentError {
  /** Path of the invalid field, such as `messages[3].append.prev.term`. */
  readonly field: string;

  constructor(field: string, problem: string, options?: ErrorOptions) {
    super(`invalid request from another metastore node: field=${field} problem=${problem}`, options);
    this.field = field;
  }
}

/**
 * Converts a 64-bit field of a request to a number.
 *
 * @throws {InvalidFrameError} unless `0 <= value < 2^53`.
 */
export function safeInteger(field: string, value: bigint): number {
  if (value < 0n || value > BigInt(Number.MAX_SAFE_INTEGER)) {
    throw new InvalidFrameError(field, `${value} is out of range`);
  }
  return Number(value);
}

/**
 * Returns the value of a required field.
 *
 * @throws {InvalidFrameError} if the value is missing.
 */
export function required<T>(field: string, value: T | undefined): T {
  if (value === undefined) throw new InvalidFrameError(field, "missing");
  return value;
}

/**
 * Splits an Append message into parts that each fit into a frame (a batch of Raft messages that is
 * sent at once). A part holds at most 1 MiB of entries, except that an entry larger than 1 MiB gets
 * a part to itself. Most messages do not need to be split.
 */
export function splitAppend(message: AppendMessage): AppendMessage[] {
  const { entries } = message;
  const parts: AppendMessage[] = [];
  let prev = message.prev;
  let start = 0;
  do {
    const end = endOfPart(entries, start);
    if (start === 0 && end === entries.length) return [message];
    const part = entries.slice(start, end);
    parts.push({ ...message, prev, entries: part });
    prev = positionOf(part.at(-1)!);
    start = end;
  } while (start < entries.length);
  return parts;
}

function positionOf({ index, term, chain }: LogPosition): LogPosition {
  return { index, term, chain };
}

function endOfPart(entries: readonly LogEntry[], start: number): number {
  let sizeBytes = 0;
  for (let at = start; at < entries.length; at++) {
    sizeBytes += entrySizeBytes(entries[at]!);
    if (sizeBytes > MAX_FRAME_BYTES && at > start) return at;
  }
  return entries.length;
}
