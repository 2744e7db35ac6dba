import { GENERATED_NAME_MARK, stableJavaName, withoutGoShapes } from "@hearth/symbols";

import { stringsThatMayMatch } from "./strings.ts";
import type { WorkingProfile } from "./working-profile.ts";

/** Returns the name to show for a C++ or Rust symbol, or the symbol if it cannot be demangled. */
export type Demangle = (symbol: string) => string;

const [UNDERSCORE, CPP, RUST] = new TextEncoder().encode("_ZR");

/** Tells whether a name starts with `_Z` or `_R`, possibly after another underscore. */
export function mayBeMangled(bytes: Uint8Array, start: number): boolean {
  if (bytes[start] !== UNDERSCORE) return false;
  const letter = bytes[start + (bytes[start + 1] === UNDERSCORE ? 2 : 1)];
  return letter === CPP || letter === RUST;
}

/**
 * Demangles the names of functions, because Rust's have hashes that change with every build. The
 * symbol remains as the system name, as it does for a function from a debug file.
 *
 * @returns whether any name has changed.
 */
export function demangleNames(profile: WorkingProfile, demangle: Demangle): boolean {
  const { name, systemName, count } = profile.pprof.functions;
  const renamed = new Map<number, number>();
  const added = new Map<string, number>();
  for (let index = 1; index < count; index++) {
    const symbol = name[index]!;
    if (!mayBeMangled(profile.bytes, profile.stringStart[symbol]!)) continue;
    if (!renamed.has(symbol)) {
      const text = profile.text(symbol);
      const short = demangle(text);
      if (short !== text && !added.has(short)) added.set(short, profile.addString(short));
      renamed.set(symbol, added.get(short) ?? symbol);
    }
    name[index] = renamed.get(symbol)!;
    if (name[index] !== symbol) systemName[index] ||= symbol;
  }
  return added.size > 0;
}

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
