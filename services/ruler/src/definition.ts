import { hash } from "node:crypto";
import type { RecordingRule } from "@hearth/tenant-store/rules";

/** Returns a text that changes whenever the query of a rule does. */
export function definitionOf({ matchers, functionName, groupBy }: RecordingRule): string {
  return hash("sha256", JSON.stringify([matchers, functionName, groupBy]), "hex").slice(0, 16);
}
