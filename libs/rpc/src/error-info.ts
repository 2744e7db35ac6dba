import { create, toBinary } from "@bufbuild/protobuf";
import type { ConnectError } from "@connectrpc/connect";
import { REJECTION_REASONS, type Rejection } from "@hearth/errors";
import { ErrorInfoSchema, StatusSchema, type Status } from "@hearth/proto/google/rpc";

const DOMAIN = "hearth";
const TYPE_URL_PREFIX = "type.googleapis.com/";

/** The reasons by their names on the wire, where `ErrorInfo` requires upper case. */
const REASONS = new Map(REJECTION_REASONS.map((reason) => [reason.toUpperCase(), reason]));

type Detail = ConnectError["details"][number];

/**
 * Converts a rejection (why a request was rejected, and the remedy) to a `google.rpc.ErrorInfo`.
 */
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
