import type { WorkingProfile } from "./working-profile.ts";

/** The string prefixes and suffixes that are typical of each language. The first match wins. */
const AFFIXES = [
  { language: "go", affixes: [".go", "/usr/local/go/"] },
  { language: "java", affixes: ["java/", "sun/"] },
  { language: "ruby", affixes: [".rb", "gems/"] },
  { language: "nodejs", affixes: ["./node_modules/", ".js"] },
  { language: "dotnet", affixes: ["System.", "Microsoft."] },
  { language: "python", affixes: [".py"] },
  { language: "rust", affixes: ["main.rs", "core.rs"] },
].flatMap(({ language, affixes }) =>
  affixes.map((affix) => ({ language, affix: new TextEncoder().encode(affix) })),
);

/** The bytes with which an affix starts and ends. They rule out most strings at a glance. */
const IS_FIRST_BYTE = flagsOf(AFFIXES.map(({ affix }) => affix[0]!));
const IS_LAST_BYTE = flagsOf(AFFIXES.map(({ affix }) => affix.at(-1)!));

/**
 * Guesses the language of the profiled program from the first string in the profile that resembles
 * a file or package name of a known language.
 *
 * @returns the language, or `unknown` if nothing matches.
 */
export function detectLanguage({ bytes, stringStart, stringEnd, stringCount }: WorkingProfile): string {
  for (let index = 0; index < stringCount; index++) {
    const start = stringStart[index]!;
    const end = stringEnd[index]!;
    if (IS_FIRST_BYTE[bytes[start]!] !== 1 && IS_LAST_BYTE[bytes[end - 1]!] !== 1) continue;
    for (const { language, affix } of AFFIXES) {
      if (end - start < affix.length) continue;
      if (matchesAt(bytes, start, affix) || matchesAt(bytes, end - affix.length, affix)) return language;
    }
  }
  return "unknown";
}

function flagsOf(bytes: readonly number[]): Uint8Array {
  const flags = new Uint8Array(256);
  for (const byte of bytes) flags[byte] = 1;
  return flags;
}

function matchesAt(bytes: Uint8Array, position: number, affix: Uint8Array): boolean {
  for (let i = 0; i < affix.length; i++) {
    if (bytes[position + i] !== affix[i]) return false;
  }
  return true;
}
