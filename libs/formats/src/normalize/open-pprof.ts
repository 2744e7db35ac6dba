import { InvalidArgumentError } from "@hearth/errors";

import { FormatError } from "../parsed/format-error.ts";
import { decodePprof, type DecodePprofOptions } from "../pprof/decode-pprof.ts";
import { recognizeForeignFormat } from "../pprof/foreign-format.ts";
import type { PprofProfile } from "../pprof/pprof-profile.ts";
import { toHex } from "../reading/text.ts";
import { WorkingProfile } from "./working-profile.ts";

/** The number of leading bytes to include in an error message. */
const MAX_QUOTED_BYTES = 8;

/**
 * Decodes an uncompressed pprof profile. Its content is unchecked until `normalizePprof` has run.
 *
 * @throws {FormatError} that says what the bytes look like, if they are not pprof.
 */
export function openPprof(bytes: Uint8Array, options: DecodePprofOptions = {}): WorkingProfile {
  const pprof = decode(bytes, options);
  // Other protobuf messages can happen to decode as pprof without an error. If the result looks
  // empty, check whether the bytes are actually in another format.
  const isEmpty = pprof.sampleTypes.length === 0 || pprof.strings.count === 0;
  const foreign = isEmpty ? foreignFormatError(bytes) : undefined;
  if (foreign !== undefined) throw foreign;
  return new WorkingProfile(pprof, options.memory);
}

function decode(bytes: Uint8Array, options: DecodePprofOptions): PprofProfile {
  try {
    return decodePprof(bytes, options);
  } catch (cause) {
    if (!(cause instanceof InvalidArgumentError)) throw cause;
    throw (
      foreignFormatError(bytes, { cause }) ??
      new FormatError(
        `${cause.message}; expected a pprof profile, optionally compressed with gzip, but received ${bytes.length} bytes ` +
          `that start with 0x${toHex(bytes.subarray(0, MAX_QUOTED_BYTES))}; they may be truncated or in another format`,
        undefined,
        { cause },
      )
    );
  }
}

function foreignFormatError(bytes: Uint8Array, options?: ErrorOptions): FormatError | undefined {
  const format = recognizeForeignFormat(bytes);
  return (
    format &&
    new FormatError(
      `expected a pprof profile, but the body looks like ${format.name}`,
      format.remedy,
      options,
    )
  );
}
