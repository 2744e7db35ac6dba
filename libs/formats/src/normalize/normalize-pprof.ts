import type { Language } from "@hearth/labels/senders";

import { checkForm } from "./open-pprof.ts";
import { detectLanguage } from "./detect-language.ts";
import { demangleNames, removeGoShapes, stabilizeJavaNames, type Demangle } from "./function-names.ts";
import { repairGoStacks } from "./go-stack-repair.ts";
import { normalizeFrames } from "./normalize-frames.ts";
import { repairStrings, truncateStrings } from "./strings.ts";
import type { WorkingProfile } from "./working-profile.ts";

export interface NormalizeOptions {
  /** Longer strings keep only their end. The default, 0, means no limit. */
  readonly maxStringBytes?: number | undefined;
  /** The language of the profile's sender. Without it, we guess from the strings. */
  readonly language?: Language | undefined;
  /**
   * Whether the profile is the result of a query. Its Go stacks were repaired when they arrived,
   * and repairing the merged stacks again could attach them to the wrong callers.
   */
  readonly isQueryResult?: boolean | undefined;
  /** Without this function, C++ and Rust names stay mangled. */
  readonly demangle?: Demangle | undefined;
}

/** The language that {@link normalizePprof} detected, and the number of its repairs by kind. */
export interface NormalizeResult {
  readonly language: string;
  /** The number of strings that were truncated because they were too long. */
  readonly truncatedStrings: number;
  /** The number of strings in which invalid UTF-8 was replaced. */
  readonly repairedStrings: number;
  /** The number of references to mappings, functions or locations that are missing or unnamed. */
  readonly danglingReferences: number;
  /** The number of stacks that we restored after the Go runtime had truncated them. */
  readonly repairedStacks: number;
}

/**
 * Validates a profile, and gives its frames the names that users see. Afterwards, all references
 * are valid, all strings are UTF-8, and every frame has a function, an address or a binary.
 *
 * @throws {InvalidPprofError} if the profile's meaning is unclear.
 */
export function normalizePprof(profile: WorkingProfile, options: NormalizeOptions = {}): NormalizeResult {
  const { maxStringBytes = 0, isQueryResult = false, demangle } = options;
  let truncatedStrings = truncateStrings(profile, maxStringBytes);
  checkForm(profile);
  const repairedStrings = repairStrings(profile);
  const danglingReferences = normalizeFrames(profile);
  const language = options.language ?? detectLanguage(profile);
  if (language === "go") removeGoShapes(profile);
  const repairedStacks = language === "go" && !isQueryResult ? repairGoStacks(profile) : 0;
  stabilizeJavaNames(profile);
  if (demangle && demangleNames(profile, demangle))
    truncatedStrings += truncateStrings(profile, maxStringBytes);
  return { language, truncatedStrings, repairedStrings, danglingReferences, repairedStacks };
}
