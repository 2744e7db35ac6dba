import { RejectedError, problemOf, rejectionOf, shorten } from "@hearth/errors";
import { decodeContent, isContentCoding } from "@hearth/formats/content-coding";

import { ScrapeError } from "../problem.ts";

/** Each layer may expand to the size limit, so their number bounds the work. */
const MAX_CODINGS = 4;

/**
 * Undoes a response's `Content-Encoding`, which lists codings in the order of their application.
 * Middleware adds them even to Go's profiles, which are gzipped already.
 *
 * @throws {ScrapeError} if a coding is unknown, or the body doesn't have it.
 * @throws {ProfileTooLargeError} if a layer expands to more than `maxSizeBytes`.
 */
export function undoEncoding(body: Uint8Array, header: string, maxSizeBytes: number): Uint8Array {
  const codings = header.split(",").flatMap((name) => name.trim().toLowerCase() || []);
  if (codings.length > MAX_CODINGS)
    throw malformed(
      `the Content-Encoding has too many codings: count=${codings.length} limit=${MAX_CODINGS}`,
    );
  if (!codings.every(isContentCoding))
    throw malformed(`the Content-Encoding is not supported: ${shorten(header)}`);
  try {
    return codings.reduceRight((bytes, coding) => decodeContent(bytes, coding, maxSizeBytes), body);
  } catch (error) {
    throw error instanceof RejectedError ? malformed(`the ${problemOf(rejectionOf(error))}`) : error;
  }
}

function malformed(message: string): ScrapeError {
  const remedy = "have the program or its proxy use gzip, deflate, br or zstd, or leave profiles as they are";
  return new ScrapeError({ reason: "malformed", message, remedy });
}
