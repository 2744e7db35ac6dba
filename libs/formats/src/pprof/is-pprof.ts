import { bytesTag, numberTag, WireReader } from "@hearth/columns/protobuf";
import { InvalidArgumentError } from "@hearth/errors";

const PPROF_STRING_TAG = bytesTag(6);
const PPROF_TAGS = new Set([
  ...[1, 2, 3, 4, 5, 11, 13].map((field) => bytesTag(field)),
  ...[7, 8, 9, 10, 12, 13, 14, 15].map((field) => numberTag(field)),
]);

/**
 * Skips to the first entry of pprof's string table, which is always empty. Its length is encoded as
 * a zero byte, which does not occur in text, so a text file is never mistaken for pprof.
 */
export function isPprof(bytes: Uint8Array): boolean {
  const reader = new WireReader(bytes);
  try {
    while (reader.position < bytes.length) {
      const tag = bytes[reader.position++]!;
      if (tag === PPROF_STRING_TAG) return bytes[reader.position] === 0;
      if (!PPROF_TAGS.has(tag)) return false;
      reader.skip(tag, bytes.length);
    }
  } catch (error) {
    if (!(error instanceof InvalidArgumentError)) throw error;
  }
  return false;
}
