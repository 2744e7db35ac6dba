import { entrySizeBytes, type Message } from "@hearth/raft";

/** Size limits for frames (batches of Raft messages), used by both sender and receiver. */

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
export const MESSAGE_HEAD_BYTES = 96;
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
