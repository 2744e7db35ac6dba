import { create } from "@bufbuild/protobuf";
import { DomainError, UnimplementedError } from "@hearth/errors";
import {
  DeliverResponseSchema,
  InstallSnapshotResponseSchema,
  RaftTransportService,
  SnapshotState,
  type DeliverRequest,
  type DeliverResponse,
} from "@hearth/proto/hearth/raft/v1";
import type { ChainFunction, NodeId } from "@hearth/raft";
import { implement, type ServiceRegistration } from "@hearth/rpc";
import { itemsUntilAborted } from "@hearth/runtime";
import type { Identity } from "../replicated-log/identity.ts";
import { checkEnvelope, ForeignEnvelopeError } from "./envelope.ts";
import { MAX_REQUEST_BYTES, type FrameMessage, InvalidFrameError } from "./frame.ts";
import { decodeSnapshotChunk } from "./snapshot-id.ts";
import type { SnapshotResponse, SnapshotReceiver } from "./snapshot-receiver.ts";
import type { RejectionReport, TransportObserver } from "./transport-observer.ts";
import { decodeFrame } from "./wire-messages.ts";

export interface RaftTransportServiceDeps {
  /** Identity of this node. */
  readonly identity: Identity;
  readonly chainOf: ChainFunction;
  /**
   * Called with each validated message, in the order the messages were sent. It must return
   * quickly, because the sender is waiting for an acknowledgment. Entry payloads are views into the
   * frame's buffer, which is never modified.
   */
  readonly onMessage: (message: FrameMessage) => void;
  /** The receiver for incoming snapshots. If it is undefined, this node rejects snapshots. */
  readonly snapshots: SnapshotReceiver | undefined;
  readonly observer: TransportObserver;
  /**
   * Aborting this signal ends all incoming streams. This is needed on shutdown, because the server
   * cannot close while a stream is open.
   */
  readonly closing: AbortSignal;
}

/**
 * Creates the RPC service that receives Raft messages and snapshots from peers. Each frame (batch
 * of messages) is validated in full before any of its messages reach the Raft core. A frame is
 * rejected with `permission_denied` if it is not addressed to this node, and with
 * `invalid_argument` if it is malformed.
 */
export function raftTransportService(deps: RaftTransportServiceDeps): ServiceRegistration {
  const { observer } = deps;
  return implement(
    RaftTransportService,
    {
      deliver: (requests) => takeFrames(requests, deps),
      installSnapshot: async (request) => {
        const chunk = countRejections(observer, () => {
          const from = checkEnvelope(request.envelope, deps.identity);
          return decodeSnapshotChunk(from, request);
        });
        if (!deps.snapshots) throw new UnimplementedError("this node does not accept snapshots");
        const { state, offset } = await deps.snapshots.receive(chunk);
        return create(InstallSnapshotResponseSchema, { state: STATES[state], offset: BigInt(offset) });
      },
    },
    { readMaxBytes: MAX_REQUEST_BYTES },
  );
}

/** Receives frames one at a time, and yields an acknowledgment for each frame. */
async function* takeFrames(
  requests: AsyncIterable<DeliverRequest>,
  deps: RaftTransportServiceDeps,
): AsyncGenerator<DeliverResponse> {
  let sender: NodeId | undefined;
  for await (const request of itemsUntilAborted(requests, deps.closing)) {
    sender = takeFrame(request, sender, deps);
    yield create(DeliverResponseSchema);
  }
}

/**
 * Validates a frame, passes its messages to `onMessage`, and returns the sender's node ID.
 *
 * @param sender - the stream's sender. For the first frame of a stream, pass undefined to have the
 *   sender read from the envelope.
 */
function takeFrame(
  { envelope, frame }: DeliverRequest,
  sender: NodeId | undefined,
  { identity, chainOf, observer, onMessage }: RaftTransportServiceDeps,
): NodeId {
  const { from, messages } = countRejections(observer, () => {
    const from = sender ?? checkEnvelope(envelope, identity);
    return { from, messages: decodeFrame(frame, { from, to: identity.nodeId, chainOf }) };
  });
  const { length: messageCount } = messages;
  observer.onFrame({ direction: "received", node: from, messageCount, sizeBytes: frame.length });
  for (const message of messages) onMessage(message);
  return from;
}

const STATES: Readonly<Record<SnapshotResponse["state"], SnapshotState>> = {
  receiving: SnapshotState.RECEIVING,
  verifying: SnapshotState.VERIFYING,
  installed: SnapshotState.INSTALLED,
  rejected: SnapshotState.REJECTED,
};

/**
 * Runs `check` and returns its result. If `check` rejects the request as misaddressed or malformed,
 * the error is reported to the observer before it is rethrown.
 */
export function countRejections<T>(observer: TransportObserver, check: () => T): T {
  try {
    return check();
  } catch (error) {
    const reason = rejectionReasonOf(error);
    if (reason !== undefined && error instanceof DomainError) observer.onRejected({ reason, error });
    throw error;
  }
}

function rejectionReasonOf(error: unknown): RejectionReport["reason"] | undefined {
  if (error instanceof ForeignEnvelopeError) return "foreign";
  return error instanceof InvalidFrameError ? "invalid" : undefined;
}
