import { SESSION_LABEL } from "@hearth/labels";
import { decodeProfileColumns, encodeProfileColumns, sumRows } from "@hearth/profile";

/**
 * Sums several encoded profiles from the same service into one row per series. The session label is
 * removed so that profiles from different instances of the service are summed together.
 */
export function sumProfiles(parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  return encodeProfileColumns(sumRows(parts.map(decodeProfileColumns), SESSION_LABEL));
}
