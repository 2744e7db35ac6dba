// We read the request by hand, because the generated code and its runtime would enlarge
// the browser's script by about a third.
import { bytesTag, WireReader } from "@hearth/columns/protobuf";

import { detectFormat } from "../detect/detect-format.ts";

/** The field numbers on the way to the profiles, as in `proto/push/v1/push.proto`. */
const SERIES = 1;
const SAMPLES = 2;
const RAW_PROFILE = 1;

/** Returns the profiles in the body of a Push request, or none if the bytes are something else. */
export function pushedProfiles(body: Uint8Array): Uint8Array[] {
  if (detectFormat(body) !== undefined) return [];
  try {
    return fieldsOf(body, SERIES)
      .flatMap((series) => fieldsOf(series, SAMPLES))
      .flatMap((sample) => fieldsOf(sample, RAW_PROFILE));
  } catch {
    return [];
  }
}

function fieldsOf(message: Uint8Array, field: number): Uint8Array[] {
  const reader = new WireReader(message);
  const values = [];
  while (reader.position < message.length) {
    const tag = reader.uint32();
    if (tag === bytesTag(field)) {
      const end = reader.nestedEnd(message.length);
      values.push(message.subarray(reader.position, end));
      reader.position = end;
    } else {
      reader.skip(tag, message.length);
    }
  }
  reader.closeAt(message.length);
  return values;
}
