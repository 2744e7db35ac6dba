import { InvalidArgumentError } from "@hearth/errors";
import { recognizeForeignFormat } from "@hearth/formats/pprof";

/** The number of leading bytes of the body to include in an error message. */
const SHOWN_BYTES = 8;

/**
 * Rejects a body if we can tell that it is in a format other than pprof.
 *
 * @throws {InvalidArgumentError} with a message that names the detected format.
 */
export function refuseForeignFormat(body: Uint8Array): void {
  const message = describeForeignFormat(body);
  if (message !== undefined) throw new InvalidArgumentError(message);
}

/**
 * Builds an error message that tells the client why its request body could not be read.
 *
 * @param body - the decompressed body, or the raw body if decompression failed.
 * @param problem - the decoder's error message.
 */
export function explainUnreadable(body: Uint8Array, problem: string): string {
  const start = Buffer.from(body.subarray(0, SHOWN_BYTES)).toString("hex");
  return (
    describeForeignFormat(body) ??
    `${problem}; expected a pprof profile, optionally compressed with gzip, but received ${body.length} bytes ` +
      `that start with 0x${start}; they may be truncated or in another format`
  );
}

function describeForeignFormat(body: Uint8Array): string | undefined {
  const format = recognizeForeignFormat(body);
  return format && `expected a pprof profile, but the body looks like ${format.name}; ${format.remedy}`;
}
