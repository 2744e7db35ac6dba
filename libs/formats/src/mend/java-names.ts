import { mayHaveGeneratedNames, stableJavaName } from "@hearth/symbols";

import { textView } from "../platform/node.ts";
import type { WorkingProfile } from "./working-profile.ts";

/**
 * Gives the functions of generated Java classes the same names in every JVM. This runs for all
 * profiles, because one from a whole machine mixes Java with other languages.
 */
export function stabilizeJavaNames(profile: WorkingProfile): void {
  const { pprof } = profile;
  if (!mayHaveGeneratedNames(textView(profile.stringBytes()))) return;
  // Many functions may share one long name, which must not be examined for each of them.
  const isDone = profile.memory.uint8(profile.stringCount);
  for (const names of [pprof.functions.name, pprof.functions.systemName]) {
    for (const index of names.subarray(0, pprof.functions.count)) {
      if (isDone[index] !== 0) continue;
      isDone[index] = 1;
      const name = profile.text(index);
      const stable = stableJavaName(name);
      if (stable === name) continue;
      profile.replaceString(index, stable);
      profile.mayHaveEqualFunctions = true;
    }
  }
}
