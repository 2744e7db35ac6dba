import { create, createRegistry, toBinary, toJsonString } from "@bufbuild/protobuf";
import { RejectedError, shorten, type DomainError } from "@hearth/errors";
import { ErrorInfoSchema, RetryInfoSchema, StatusSchema } from "@hearth/proto/google/rpc";
import {
  ExportProfilesServiceResponseSchema,
  type ExportProfilesServiceResponse,
} from "@hearth/proto/opentelemetry/proto/collector/profiles/v1development";
import { statusOf, toConnectError } from "@hearth/rpc";
import type { ExportEncoding } from "../../prepare/otlp/decode-export.ts";
import type { ExportCompression } from "../../prepare/otlp/decompress-export.ts";
import type { PartialSuccess } from "./partial-success.ts";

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
