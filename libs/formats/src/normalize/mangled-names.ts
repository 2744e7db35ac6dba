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
