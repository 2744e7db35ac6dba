import { Code, DomainError } from "@hearth/errors";
import type { Envelope } from "@hearth/proto/hearth/raft/v1";
import { nameOf, type NodeId } from "@hearth/raft";
import type { Identity } from "../replicated-log/identity.ts";
import { InvalidFrameError, required } from "./frame.ts";

/** Thrown when a request is addressed to a different cluster or node, and must be ignored. */
export class ForeignEnvelopeError extends DomainError {
  readonly code = Code.PermissionDenied;
}

/** Matches `name/incarnation`. See {@link NodeId}. */
const NODE_ID = /^[^\s/]{1,200}\/(?:0|[1-9][0-9]{0,15})$/u;
const HOST_AND_PORT = /^(?:\[[0-9a-fA-F:.]+\]|[^\s:/?#@[\]\\]+):[0-9]{1,5}$/u;

export type EnvelopeInit = Pick<Envelope, "clusterId" | "sender" | "receiver">;

export function isNodeId(value: string): boolean {
  return NODE_ID.test(value);
}

/** Builds the envelope (cluster, sender and receiver) of a request from this node to `receiver`. */
export function envelopeTo(receiver: NodeId, { clusterId, nodeId }: Identity): EnvelopeInit {
  return { clusterId, sender: nodeId, receiver };
}

/**
 * Checks that a request was meant for this node. Error messages do not reveal this node's identity.
 *
 * @returns the sender's node ID.
 * @throws {ForeignEnvelopeError} if the request was meant for another cluster or node.
 * @throws {InvalidFrameError} if the envelope is incomplete or invalid.
 */
export function checkEnvelope(envelope: Envelope | undefined, self: Identity): NodeId {
  const { clusterId, sender, receiver } = required("envelope", envelope);
  if (clusterId !== self.clusterId) throw new ForeignEnvelopeError("the request is for another cluster");
  if (receiver !== self.nodeId) throw new ForeignEnvelopeError("the request is for another node");
  if (!isNodeId(sender)) throw new InvalidFrameError("envelope.sender", "not a node id");
  if (sender === self.nodeId) throw new InvalidFrameError("envelope.sender", "equals the receiver");
  return sender;
}

/**
 * Derives a node's address from its name, which is `host:port`.
 *
 * @returns an origin such as `http://10.0.0.1:9099`, or undefined if the name is not an address.
 */
export function originOf(node: NodeId, scheme: "http" | "https"): string | undefined {
  if (!isNodeId(node)) return undefined;
  const name = nameOf(node);
  return HOST_AND_PORT.test(name) && URL.canParse(`${scheme}://${name}`) ? `${scheme}://${name}` : undefined;
}
