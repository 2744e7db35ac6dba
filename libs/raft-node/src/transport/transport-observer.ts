import type { DomainError } from "@hearth/errors";
import type { NodeId } from "@hearth/raft";

/**
 * Observes the traffic between nodes in order to record metrics. All methods must return
 * immediately.
 */
export interface TransportObserver {
  /** Called when a frame (a batch of Raft messages) has been sent or received successfully. */
  onFrame(frame: FrameReport): void;
  /** Called when outgoing messages are dropped. */
  onDropped(drop: DropReport): void;
  /** Called when this node rejects a request from another node. */
  onRejected(rejection: RejectionReport): void;
}

/** The two send queues of a peer: `append` for log replication, and `control` for the rest. */
export type TrafficClass = "control" | "append";

export interface FrameReport {
  readonly direction: "sent" | "received";
  /** The peer that the frame was sent to or received from. */
  readonly node: NodeId;
  readonly messageCount: number;
  /** The encoded size of the frame. */
  readonly sizeBytes: number;
}

export interface DropReport {
  /** The intended receiver. */
  readonly node: NodeId;
  readonly reason: DropReason;
  readonly messageCount: number;
}

/**
 * The reason why outgoing messages were dropped.
 *
 * - `queue-full`: the peer cannot keep up with this node.
 * - `call-failed`: the peer was unreachable or did not respond in time.
 * - `rejected`: the peer did not accept the request. The peer's {@link RejectionReport} says why.
 * - `no-address`: the peer's address is unknown.
 * - `too-many-peers`: this node is already connected to the maximum number of peers.
 * - `not-sendable`: the message cannot be sent in a frame, or contains a number that is out of
 *   range.
 * - `closed`: the peer left the group, or this node is shutting down.
 */
export type DropReason =
  | "queue-full"
  | "call-failed"
  | "rejected"
  | "no-address"
  | "too-many-peers"
  | "not-sendable"
  | "closed";

export interface RejectionReport {
  /**
   * Why the request was rejected. A `foreign` request was addressed to another cluster or
   * node, and an `invalid` request was malformed.
   */
  readonly reason: "foreign" | "invalid";
  readonly error: DomainError;
}
