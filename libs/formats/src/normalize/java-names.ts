import { GENERATED_NAME_MARK, stableJavaName } from "@hearth/symbols";

import { stringsThatMayMatch } from "./search-strings.ts";
import type { WorkingProfile } from "./working-profile.ts";

const GENERATED_NAME_PATTERN = new RegExp(GENERATED_NAME_MARK, "g");

/**
 * Gives the functions of generated Java classes the same names in every JVM. This runs for all
 * profiles, because one from a whole machine mixes Java with other languages.
 */
export function stabilizeJavaNames(profile: WorkingProfile): void {
  const candidates = stringsThatMayMatch(profile, GENERATED_NAME_PATTERN);
  if (candidates.length === 0) return;
  const { name, systemName, count } = profile.pprof.functions;
  const isName = profile.memory.uint8(profile.stringCount);
  for (let index = 0; index < count; index++) isName[name[index]!] = isName[systemName[index]!] = 1;
  for (const index of candidates) {
    if (isName[index] === 0) continue;
    const text = profile.text(index);
    const stable = stableJavaName(text);
    if (stable === text) continue;
    profile.replaceString(index, stable);
    profile.mayHaveEqualFunctions = true;
  }
}
