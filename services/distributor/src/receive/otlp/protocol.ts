import { create, createRegistry, toBinary, toJsonString } from "@bufbuild/protobuf";
import { inContext, RejectedError, shorten, type DomainError } from "@hearth/errors";
import { ErrorInfoSchema, RetryInfoSchema, StatusSchema } from "@hearth/proto/google/rpc";
import {
  ExportProfilesServiceResponseSchema,
  type ExportProfilesServiceResponse,
} from "@hearth/proto/opentelemetry/proto/collector/profiles/v1development";
import { statusOf, toConnectError } from "@hearth/rpc";
import { invalidRequest } from "../../errors.ts";
import type { ExportCompression, ExportEncoding } from "../../prepare/otlp/decode-export.ts";
import type { ExportOutcome } from "../../push/push-outcome.ts";

const DETAIL_TYPES = createRegistry(ErrorInfoSchema, RetryInfoSchema);

/**
 * Returns the OTLP encoding for a content type, or undefined if OTLP does not support that type.
 * Parameters such as `charset` are ignored.
 */
export function encodingOf(contentType: string | undefined): ExportEncoding | undefined {
  const [type = ""] = (contentType ?? "").split(";", 1);
  switch (type.trim().toLowerCase()) {
    case "application/x-protobuf":
    case "application/protobuf":
      return "protobuf";
    case "application/json":
      return "json";
    default:
      return undefined;
  }
}

/**
 * Returns the compression specified by a `Content-Encoding` header.
 *
 * @throws {RejectedError} if the encoding is not supported.
 */
export function compressionOf(contentEncoding: string | undefined): ExportCompression {
  const name = (contentEncoding ?? "").trim().toLowerCase();
  switch (name) {
    case "":
    case "identity":
      return "identity";
    case "gzip":
    case "zstd":
      return name;
    default:
      throw new RejectedError({
        reason: "unsupported_media_type",
        problem: `content-encoding is not supported: ${shorten(name)}`,
        remedy: "use gzip, zstd or identity",
      });
  }
}

/** Returns the content type for a response in the given encoding. */
export function mediaTypeOf(encoding: ExportEncoding): string {
  return encoding === "json" ? "application/json" : "application/x-protobuf";
}

export function exportResponse(partial: PartialSuccess | undefined): ExportProfilesServiceResponse {
  const partialSuccess = partial && { ...partial, rejectedProfiles: BigInt(partial.rejectedProfiles) };
  return create(ExportProfilesServiceResponseSchema, partialSuccess && { partialSuccess });
}

/** Encodes an `ExportProfilesServiceResponse`. */
export function encodeResponse(encoding: ExportEncoding, partialSuccess: PartialSuccess | undefined): Buffer {
  const response = exportResponse(partialSuccess);
  return encoding === "json"
    ? Buffer.from(toJsonString(ExportProfilesServiceResponseSchema, response))
    : Buffer.from(toBinary(ExportProfilesServiceResponseSchema, response));
}

/** Encodes an error and its details as a `google.rpc.Status`. */
export function encodeStatus(encoding: ExportEncoding, error: DomainError): Buffer {
  const status = statusOf(toConnectError(error));
  return encoding === "json"
    ? Buffer.from(toJsonString(StatusSchema, status, { registry: DETAIL_TYPES }))
    : Buffer.from(toBinary(StatusSchema, status));
}

/** Senders raise this version when they change the messages in a way that old servers misread. */
export const VERSION_HEADER = "otlp-profiles-development-version";

/**
 * Rejects an export whose version we cannot decode. Without the header, the version is 1, so the
 * copy that we forward to a second server (`-distributor.mirror.url`) needs no header.
 *
 * @param version - the header's value. Repeated headers arrive joined by commas, and are rejected.
 * @throws {RejectedError} if the version is unsupported, malformed or repeated.
 */
export function checkProtocolVersion(version: string | string[] | null | undefined): void {
  if ((version ?? "1") === "1") return;
  throw invalidRequest(
    `the header OTLP-Profiles-Development-Version must be 1, and given once: got "${shorten(String(version))}"`,
    "update Hearth, or use an exporter that sends version 1",
  );
}

/** Content of `partial_success` in an export response. */
export interface PartialSuccess {
  readonly rejectedProfiles: number;
  readonly errorMessage: string;
}

/**
 * Builds the `partial_success` field of an export response, or returns undefined if all profiles
 * were accepted without warnings. OTLP sends warnings as a message with no rejected profiles.
 *
 * @throws {RejectedError} if all profiles were rejected, unless all for `ambiguous_values`.
 */
export function partialSuccessOf({
  receivedProfiles,
  rejections,
  unlistedRejections,
  warnings,
}: ExportOutcome): PartialSuccess | undefined {
  const [first] = rejections;
  if (!first)
    return warnings.length === 0 ? undefined : { rejectedProfiles: 0, errorMessage: warnings.join("; ") };
  const rejected = rejections.length + unlistedRejections;
  const isAll = rejected === receivedProfiles;
  // Profiles with ambiguous values, such as Go's allocations without a duration, are still valid
  // OTLP. They never fail a request by themselves, so that the status does not depend on which
  // other profiles they are batched with.
  const isInvalid = isAll && rejections.some(({ reason }) => reason !== "ambiguous_values");
  if (isInvalid && receivedProfiles === 1) throw new RejectedError(first);
  const counted = inContext(
    `${rejected} of ${receivedProfiles} profiles were rejected; profile ${first.index}: `,
    first,
  );
  if (isInvalid) throw new RejectedError(counted);
  return {
    rejectedProfiles: rejected,
    errorMessage: [counted.message, ...(isAll ? [] : ["the others are stored"]), ...warnings].join("; "),
  };
}
