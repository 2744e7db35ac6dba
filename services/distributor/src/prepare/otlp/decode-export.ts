import { InvalidArgumentError, RejectedError } from "@hearth/errors";
import { decodeContent } from "@hearth/formats/content-coding";
import { decodeOtlpExport, decodeOtlpExportJson, type OtlpExport } from "@hearth/formats/otlp";
import { isGzip, ProfileTooLargeError, recognizeForeignFormat } from "@hearth/formats/pprof";
import { invalidRequest } from "../../errors.ts";

/** Encoding of an OTLP message. */
export type ExportEncoding = "protobuf" | "json";

/** Describes a body that is not an export, and tells the sender what to do. */
interface WrongFormat {
  readonly name: string;
  readonly remedy: string;
}

const CONTENT_TYPES = { protobuf: "application/x-protobuf", json: "application/json" } as const;

/**
 * Decodes an OTLP export request.
 *
 * @param body - the decompressed request body.
 * @throws {InvalidArgumentError} if the body is not a valid export. If the body appears to be in
 *   another known format, the error message names that format.
 */
export function decodeExport(body: Uint8Array, encoding: ExportEncoding): OtlpExport {
  if (encoding === "protobuf" && beginsLikePprof(body))
    throw notAnExport(encoding, { name: "a pprof profile", remedy: "send it to /ingest?format=pprof" });
  try {
    return encoding === "json" ? decodeOtlpExportJson(body) : decodeOtlpExport(body);
  } catch (error) {
    const found = error instanceof InvalidArgumentError && describe(body, encoding);
    throw found ? notAnExport(encoding, found, { cause: error }) : error;
  }
}

/**
 * Returns whether the body looks like a pprof profile. A pprof profile starts with a sample type
 * message (field 1) whose first field is a number, whereas an OTLP export never starts this way.
 * The length of that message must fit in one byte, or else the third byte is part of the length.
 */
function beginsLikePprof(body: Uint8Array): boolean {
  return body[0] === 0x0a && body[1]! < 0x80 && body[2] === 0x08;
}

/**
 * Guesses the format of a body that could not be decoded, and returns a hint to include in the
 * error message. Returns undefined if the body might just be a corrupt export.
 */
function describe(body: Uint8Array, encoding: ExportEncoding): WrongFormat | undefined {
  if (isGzip(body)) return { name: "gzip data", remedy: "set the header Content-Encoding to gzip" };
  const isJson = /^\s*[{[]/.test(Buffer.from(body.subarray(0, 100)).toString("latin1"));
  if (isJson)
    return encoding === "json"
      ? undefined
      : { name: "JSON", remedy: `send it with the content type ${CONTENT_TYPES.json}` };
  const format = recognizeForeignFormat(body);
  if (format?.kind === "otlp" && encoding === "protobuf") return undefined;
  return format && { name: format.name, remedy: "send an ExportProfilesServiceRequest" };
}

function notAnExport(
  encoding: ExportEncoding,
  { name, remedy }: WrongFormat,
  options?: ErrorOptions,
): RejectedError {
  return invalidRequest(
    `expected an export of OpenTelemetry profiles (${CONTENT_TYPES[encoding]}), but the body looks like ${name}`,
    remedy,
    options,
  );
}

export type ExportCompression = "identity" | "gzip" | "zstd";

/**
 * Decompresses the body of an OTLP export request.
 *
 * @param maxSizeBytes - the maximum size of the result, or 0 for no limit.
 * @throws {RejectedError} if the body is corrupt or too large.
 */
export function decompressExport(
  body: Uint8Array,
  compression: ExportCompression,
  maxSizeBytes: number,
): Uint8Array {
  try {
    return decodeContent(body, compression, maxSizeBytes || Number.MAX_SAFE_INTEGER);
  } catch (error) {
    if (!(error instanceof ProfileTooLargeError)) throw error;
    throw new RejectedError({
      reason: "body_size_limit_exceeded",
      problem: `${error.message} (ingestion_body_limit_mb)`,
      setting: "-distributor.ingestion-body-limit-mb",
      remedy: "send smaller exports or raise the limit",
    });
  }
}
