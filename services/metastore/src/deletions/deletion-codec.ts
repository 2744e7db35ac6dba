/** Encodes deletions for snapshots, and requests for them for the log. */
import {
  compileDeletion,
  type LabelCondition,
  conditionFromWire,
  conditionToWire,
} from "@hearth/block/deletions";
import { DataLossError, DomainError } from "@hearth/errors";
import type { MatchOperator } from "@hearth/labels";
import type { ByteReader, ByteWriter } from "@hearth/columns";
import type { Deletion, DeletionRequest } from "./deletion.ts";
import type { LabelMatcher, RequestDeletionCommand } from "@hearth/proto/hearth/metastore/v1";

/**
 * An operator is encoded as its index in this list, so new entries must only be added at the end.
 */
const OPERATORS: readonly MatchOperator[] = ["=", "!=", "=~", "!~"];

export function encodeDeletion(deletion: Deletion, out: ByteWriter): void {
  out.integer(deletion.number);
  out.string(deletion.tenant);
  out.integer(deletion.matchers.length);
  for (const { name, operator, value } of deletion.matchers) {
    out.string(name);
    out.integer(OPERATORS.indexOf(operator));
    out.string(value);
  }
  out.integer(deletion.startMs);
  out.integer(deletion.endMs);
  out.string(deletion.requestId);
  out.integer(deletion.requestedMs);
  out.string(deletion.requestedBy);
  out.string(deletion.reason);
  for (const timeMs of [deletion.clearedMs, deletion.goneMs, deletion.endedMs, deletion.closedMs]) {
    out.integer(timeMs === undefined ? 0 : timeMs + 1);
  }
  for (const value of [deletion.requestedLogMs, deletion.stageLogMs, deletion.replaces]) out.integer(value);
}

/** @throws {DataLossError} if the data is truncated or a matcher is invalid. */
export function decodeDeletion(bytes: ByteReader): Deletion {
  const number = bytes.integer();
  const tenant = bytes.string();
  const matchers: LabelCondition[] = [];
  for (let left = bytes.integer(); left > 0; left--) matchers.push(decodeCondition(bytes));
  const deletion = {
    number,
    tenant,
    matchers,
    startMs: bytes.integer(),
    endMs: bytes.integer(),
    requestId: bytes.string(),
    requestedMs: bytes.integer(),
    requestedBy: bytes.string(),
    reason: bytes.string(),
    clearedMs: decodeTime(bytes),
    goneMs: decodeTime(bytes),
    endedMs: decodeTime(bytes),
    closedMs: decodeTime(bytes),
    requestedLogMs: bytes.integer(),
    stageLogMs: bytes.integer(),
    replaces: bytes.integer(),
  };
  try {
    return compileDeletion(deletion);
  } catch (error) {
    if (!(error instanceof DomainError)) throw error;
    throw new DataLossError(`a deletion has an invalid regular expression: number=${number}`, {
      cause: error,
    });
  }
}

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

function decodeCondition(bytes: ByteReader): LabelCondition {
  const name = bytes.string();
  const operator = OPERATORS[bytes.integer()];
  if (operator === undefined) throw new DataLossError("a deletion has an unknown operator");
  return { name, operator, value: bytes.string() };
}

function decodeTime(bytes: ByteReader): number | undefined {
  const value = bytes.integer();
  return value === 0 ? undefined : value - 1;
}

function readMatchers(wire: readonly LabelMatcher[]): LabelCondition[] | string {
  try {
    return wire.map(conditionFromWire);
  } catch (error) {
    if (error instanceof DomainError) return error.message;
    throw error;
  }
}
