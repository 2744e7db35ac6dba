import { withoutGoShapes } from "@hearth/symbols";
import { stringsThatMayMatch } from "./search-strings.ts";
import type { WorkingProfile } from "./working-profile.ts";

const SHAPE_PATTERN = /\[go\.shape\./g;

/**
 * Removes the type arguments that the Go compiler adds to the names of generic functions, as in
 * `Map[go.shape.int]`. These arguments are meaningless to users, and make one function appear as
 * many different functions.
 */
export function removeGoShapes(profile: WorkingProfile): void {
  for (const index of stringsThatMayMatch(profile, SHAPE_PATTERN)) {
    const text = profile.text(index);
    const shorter = withoutGoShapes(text);
    if (shorter === text) continue;
    profile.replaceString(index, shorter);
    profile.mayHaveEqualFunctions = true;
  }
}
