import type { ChainFunction, Message, NodeId } from "@hearth/raft";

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
