import { create, toBinary, toJsonString } from "@bufbuild/protobuf";
import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { InvalidArgumentError, shorten } from "@hearth/errors";
import { ExportProfilesServiceResponseSchema } from "@hearth/proto/opentelemetry/proto/collector/profiles/v1development";
import type { ExportCompression } from "../../prepare/otlp/decompress-export.ts";
import type { ExportTask } from "../../prepare/otlp/prepare-export.ts";
import type { PartialSuccess } from "./partial-success.ts";

/** The encoding of an OTLP/HTTP message. A response uses the same encoding as its request. */
export type ExportEncoding = ExportTask["encoding"];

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
 * @throws {InvalidArgumentError} if the encoding is not supported.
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
      throw new InvalidArgumentError(
        `content-encoding is not supported: ${shorten(name)}; use gzip, zstd or identity`,
      );
  }
}

/** Returns the content type for a response in the given encoding. */
export function mediaTypeOf(encoding: ExportEncoding): string {
  return encoding === "json" ? "application/json" : "application/x-protobuf";
}

/** Encodes an `ExportProfilesServiceResponse`. */
export function encodeResponse(encoding: ExportEncoding, partialSuccess: PartialSuccess | undefined): Buffer {
  const response = create(
    ExportProfilesServiceResponseSchema,
    partialSuccess && {
      partialSuccess: {
        rejectedProfiles: BigInt(partialSuccess.rejectedProfiles),
        errorMessage: partialSuccess.errorMessage,
      },
    },
  );
  return encoding === "json"
    ? Buffer.from(toJsonString(ExportProfilesServiceResponseSchema, response))
    : Buffer.from(toBinary(ExportProfilesServiceResponseSchema, response));
}

/**
 * Encodes a `google.rpc.Status`. The protobuf form is written by hand, with `code` as field 1 and
 * `message` as field 2.
 */
export function encodeStatus(encoding: ExportEncoding, status: { code: number; message: string }): Buffer {
  if (encoding === "json") return Buffer.from(JSON.stringify(status));
  const writer = new BinaryWriter();
  return Buffer.from(writer.uint32(8).int32(status.code).uint32(18).string(status.message).finish());
}
