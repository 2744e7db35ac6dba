import { compileDeletion, type CompiledDeletion, type DataDeletion } from "@hearth/block/deletions";
import { DomainError } from "@hearth/errors";
import { isTenant } from "../block-index/check-block.ts";
import { ELEMENT, type ElementHash, type HashWords } from "../encoding/state-digest.ts";

/**
 * A requested deletion and its progress. `startMs` and `endMs` refer to the times of profiles. The
 * other times are from the leader's wall clock, unless their names say that they are log times (see
 * `Now`).
 *
 * A deletion is *in force* from its request until `endedMs`. During that time, queries hide the
 * matching rows and compaction removes them, including rows that arrive late.
 */
export interface Deletion extends CompiledDeletion {
  /**
   * The ID used to recognize retries of the request, or an empty string if there is none. The ID's
   * 16 bytes are stored as a Latin-1 string.
   */
  readonly requestId: string;
  readonly requestedMs: number;
  readonly requestedLogMs: number;
  /** When `clearedMs` or `goneMs` was last set. */
  readonly stageLogMs: number;
  /**
   * The number of the deletion that this one replaces because the clock was wrong when that was
   * requested, or 0. See `splitAtRequest`.
   */
  readonly replaces: number;
  readonly requestedBy: string;
  readonly reason: string;
  /**
   * The time at which the last block affected by this deletion left the index, or undefined if any
   * affected block is still registered.
   */
  readonly clearedMs: number | undefined;
  /**
   * The time at which the last object with matching rows was removed from the bucket. If this is
   * set, {@link clearedMs} is set too.
   */
  readonly goneMs: number | undefined;
  /** The time at which the deletion ceased to be in force, that is, to apply to any data. */
  readonly endedMs: number | undefined;
  /**
   * The time at which the deletion first ended. An index rebuild that finds a block from before
   * then puts the deletion back into force, but it spares the profiles that have arrived since.
   */
  readonly closedMs: number | undefined;
}

/** A request to delete some of a tenant's data. */
export interface DeletionRequest extends Omit<DataDeletion, "number"> {
  /** The end of the time range to delete, or 0 to delete up to the time of the request. */
  readonly endMs: number;
  readonly requestId: string;
  readonly requestedBy: string;
  readonly reason: string;
  /** Maximum number of deletions in force per tenant. */
  readonly maxInForce: number;
  /** Set if the deletion was accepted earlier, and is restored from its record in the bucket. */
  readonly restored?: Pick<Deletion, "number" | "requestedMs" | "replaces"> &
    Partial<Pick<Deletion, "endedMs" | "goneMs">>;
}

export const DELETION_LIMITS = {
  matchers: 64,
  nameLength: 1_024,
  valueLength: 4_096,
  requestedByLength: 1_000,
  reasonLength: 1_000,
  /** The maximum number of deletions that a tenant can have in force. */
  inForce: 1_000,
  /**
   * The maximum number of past deletions, across all tenants, that are kept after they have ended.
   */
  ended: 10_000,
} as const;

/**
 * Validates a deletion request without consulting the metastore's state. We run this check before
 * proposing the command, so that the caller gets an error, and again when applying the command.
 *
 * @returns an error message, or undefined if the request is valid.
 */
export function requestRejection(request: DeletionRequest): string | undefined {
  const { tenant, matchers, startMs, endMs, requestedBy, reason, requestId } = request;
  if (!isTenant(tenant)) return "tenant is invalid";
  if (!isTime(startMs)) return "start is out of range";
  if (!isTime(endMs)) return "end is out of range";
  if (endMs !== 0 && startMs >= endMs) return `start must be before end: start=${startMs} end=${endMs}`;
  const { restored } = request;
  if (
    restored &&
    !(
      [
        restored.number,
        restored.requestedMs,
        restored.replaces,
        restored.endedMs ?? 0,
        restored.goneMs ?? 0,
      ].every(isTime) && endMs !== 0
    )
  )
    return "the number or a time of the restored deletion is out of range";
  if (requestId !== "" && requestId.length !== 16) return "request_id must be 16 bytes long";
  const tooLong = [
    { field: "matchers", length: matchers.length, limit: DELETION_LIMITS.matchers },
    { field: "requested_by", length: requestedBy.length, limit: DELETION_LIMITS.requestedByLength },
    { field: "reason", length: reason.length, limit: DELETION_LIMITS.reasonLength },
    ...matchers.flatMap(({ name, value }) => [
      { field: "a label name", length: name.length, limit: DELETION_LIMITS.nameLength },
      { field: "a label value", length: value.length, limit: DELETION_LIMITS.valueLength },
    ]),
  ].find(({ length, limit }) => length > limit);
  if (tooLong) return `${tooLong.field} is too long: length=${tooLong.length} limit=${tooLong.limit}`;
  if (matchers.some(({ name }) => name === "")) return "a label name is empty";
  return patternRejection(request);
}

function patternRejection(request: DeletionRequest): string | undefined {
  try {
    compileDeletion({ ...request, number: 0 });
    return undefined;
  } catch (error) {
    if (error instanceof DomainError) return error.message;
    throw error;
  }
}

/** Hashes a deletion for the state digest. */
export function hashDeletion(hash: ElementHash, deletion: Deletion): HashWords {
  const { number, tenant, matchers, startMs, endMs, requestId, requestedMs, requestedBy, reason } = deletion;
  hash.begin(ELEMENT.deletion).integer(number).text(tenant).word(matchers.length);
  for (const { name, operator, value } of matchers) hash.text(name).text(operator).text(value);
  hash.integer(startMs).integer(endMs).text(requestId).integer(requestedMs).text(requestedBy).text(reason);
  for (const timeMs of [deletion.clearedMs, deletion.goneMs, deletion.endedMs, deletion.closedMs]) {
    hash.integer(timeMs === undefined ? 0 : timeMs + 1);
  }
  return hash.integer(deletion.requestedLogMs).integer(deletion.stageLogMs).integer(deletion.replaces).end();
}

function isTime(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}
