import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { durationFromMs, durationMs } from "@bufbuild/protobuf/wkt";
import type { ConnectError } from "@connectrpc/connect";
import { type GroupMember, type Rejection, REJECTION_REASONS } from "@hearth/errors";
import { ErrorInfoSchema, RetryInfoSchema, type Status, StatusSchema } from "@hearth/proto/google/rpc";
import { RaftNodeSchema } from "@hearth/proto/raft_node";

const DOMAIN = "hearth";
const TYPE_URL_PREFIX = "type.googleapis.com/";

/** The reasons by their names on the wire, where `ErrorInfo` requires upper case. */
const REASONS = new Map(REJECTION_REASONS.map((reason) => [reason.toUpperCase(), reason]));

type Detail = ConnectError["details"][number];

/** Converts the reason and remedy of a rejected request to a `google.rpc.ErrorInfo`. */
export function errorInfoOf({ reason, setting, remedy, dependency }: Rejection): Detail {
  const metadata = {
    ...(setting !== "" && { setting }),
    remedy: remedy.toWellFormed(),
    ...(dependency && { dependency }),
  };
  return { desc: ErrorInfoSchema, value: { reason: reason.toUpperCase(), domain: DOMAIN, metadata } };
}

/** Reads the rejection in an error's details. It ignores other domains and unknown reasons. */
export function rejectionIn(error: ConnectError): Rejection | undefined {
  const info = error.findDetails(ErrorInfoSchema).find(({ domain }) => domain === DOMAIN);
  const reason = info && REASONS.get(info.reason);
  if (info === undefined || reason === undefined) return undefined;
  const { setting = "", remedy = "", dependency } = info.metadata;
  return {
    reason,
    message: error.rawMessage,
    setting,
    remedy,
    ...(dependency === "object_storage" && { dependency }),
  };
}

/** Converts an error to a `google.rpc.Status` with all of its details. */
export function statusOf({ code, rawMessage, details }: ConnectError): Status {
  return create(StatusSchema, {
    code,
    message: rawMessage,
    details: details.map((detail) =>
      "desc" in detail
        ? {
            typeUrl: TYPE_URL_PREFIX + detail.desc.typeName,
            value: toBinary(detail.desc, create(detail.desc, detail.value)),
          }
        : { typeUrl: TYPE_URL_PREFIX + detail.type, value: detail.value },
    ),
  });
}

/**
 * The type name of the error detail that tells clients when to retry. OTLP senders retry a
 * `RESOURCE_EXHAUSTED` error only if this detail is present.
 */
export const RETRY_INFO_TYPE = RetryInfoSchema.typeName;

/**
 * Encodes a `RetryInfo` error detail.
 *
 * @param retryAfterMs - the delay, which is rounded up to whole milliseconds. Negative values are
 *   treated as 0.
 */
export function encodeRetryInfo(retryAfterMs: number): Uint8Array {
  const retryDelay = durationFromMs(Math.max(0, Math.ceil(retryAfterMs)));
  return toBinary(RetryInfoSchema, create(RetryInfoSchema, { retryDelay }));
}

/**
 * Returns the delay in a `RetryInfo` error detail, in milliseconds. Returns undefined if the detail
 * is malformed or has no delay.
 */
export function decodeRetryInfo(bytes: Uint8Array): number | undefined {
  try {
    const { retryDelay } = fromBinary(RetryInfoSchema, bytes);
    return retryDelay && durationMs(retryDelay);
  } catch {
    return undefined;
  }
}

/** The type name of the error detail with which a node that is not the leader names the leader. */
export const RAFT_NODE_TYPE = RaftNodeSchema.typeName;

/** Encodes a `RaftNode` error detail, which is empty if the leader is unknown. */
export function encodeRaftNode(leader: GroupMember | undefined): Uint8Array {
  return toBinary(RaftNodeSchema, create(RaftNodeSchema, leader));
}

/** Returns the leader in a `RaftNode` error detail, or undefined if it is empty or malformed. */
export function decodeRaftNode(bytes: Uint8Array): GroupMember | undefined {
  try {
    const { id, address } = fromBinary(RaftNodeSchema, bytes);
    return id === "" ? undefined : { id, address };
  } catch {
    return undefined;
  }
}
