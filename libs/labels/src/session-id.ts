import { labelValue, withLabels } from "./label-set.ts";
import type { Labels } from "./label.ts";

/** The label that distinguishes different instances of the same service. */
export const SESSION_LABEL = "__session_id__";
const SESSION_ID = /^[0-9a-fA-F]{16}$/;

/**
 * Limits the cardinality of the `__session_id__` label by reducing the ID modulo
 * `maxSessionsPerSeries`. Both the original and the reduced ID are little-endian unsigned 64-bit
 * integers, written as 16 hex digits. The label is removed if the limit is 0 or the ID is invalid.
 */
export function reduceSessionId(labels: Labels, maxSessionsPerSeries: number): Labels {
  const id = labelValue(labels, SESSION_LABEL);
  if (id === "") return labels;
  if (maxSessionsPerSeries <= 0 || !SESSION_ID.test(id)) return withLabels(labels, { [SESSION_LABEL]: "" });
  const number = Buffer.from(id, "hex");
  number.writeBigUInt64LE(number.readBigUInt64LE() % BigInt(maxSessionsPerSeries));
  return withLabels(labels, { [SESSION_LABEL]: number.toString("hex") });
}
