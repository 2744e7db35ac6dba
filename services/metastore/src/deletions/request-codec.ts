import { conditionFromWire, conditionToWire, type LabelCondition } from "@hearth/block/deletions";
import { DomainError } from "@hearth/errors";
import type { LabelMatcher, RequestDeletionCommand } from "@hearth/proto/hearth/metastore/v1";
import type { DeletionRequest } from "./deletion.ts";

/** The deletion request fields that are common to the RPC message and the Raft command. */
export type WireRequest = Pick<
  RequestDeletionCommand,
  "tenant" | "matchers" | "startTimeMs" | "endTimeMs" | "requestedBy" | "reason" | "requestId"
>;

export function requestToWire(
  request: DeletionRequest,
): Omit<RequestDeletionCommand, "$typeName" | "$unknown"> {
  return {
    tenant: request.tenant,
    matchers: request.matchers.map(conditionToWire),
    startTimeMs: BigInt(request.startMs),
    endTimeMs: BigInt(request.endMs),
    requestedBy: request.requestedBy,
    reason: request.reason,
    requestId: Uint8Array.from(request.requestId, (character) => character.charCodeAt(0)),
    maxInForce: request.maxInForce,
    restoredNumber: BigInt(request.restored?.number ?? 0),
    restoredRequestedMs: BigInt(request.restored?.requestedMs ?? 0),
    restoredReplaces: BigInt(request.restored?.replaces ?? 0),
    restoredEndedMs: BigInt(request.restored?.endedMs ?? 0),
    restoredGoneMs: BigInt(request.restored?.goneMs ?? 0),
  };
}

/**
 * Decodes a deletion request from the log, treating it as untrusted input.
 *
 * @returns the request, or an error message if it is invalid.
 */
export function requestFromWire(wire: RequestDeletionCommand): DeletionRequest | string {
  const request = readRequest(wire, wire.maxInForce);
  if (typeof request === "string" || wire.restoredNumber === 0n) return request;
  const restored = {
    number: Number(wire.restoredNumber),
    requestedMs: Number(wire.restoredRequestedMs),
    replaces: Number(wire.restoredReplaces),
    endedMs: Number(wire.restoredEndedMs) || undefined,
    goneMs: Number(wire.restoredGoneMs) || undefined,
  };
  return { ...request, restored };
}

/**
 * Like {@link requestFromWire}, but takes `maxInForce` as an argument because the RPC message has
 * no such field.
 */
export function readRequest(wire: WireRequest, maxInForce: number): DeletionRequest | string {
  const matchers = readMatchers(wire.matchers);
  if (typeof matchers === "string") return matchers;
  return {
    tenant: wire.tenant,
    matchers,
    startMs: Number(wire.startTimeMs),
    endMs: Number(wire.endTimeMs),
    requestedBy: wire.requestedBy,
    reason: wire.reason,
    requestId: String.fromCharCode(...wire.requestId.subarray(0, 32)),
    maxInForce,
  };
}

function readMatchers(wire: readonly LabelMatcher[]): LabelCondition[] | string {
  try {
    return wire.map(conditionFromWire);
  } catch (error) {
    if (error instanceof DomainError) return error.message;
    throw error;
  }
}
