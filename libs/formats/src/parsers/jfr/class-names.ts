/**
 * Rules for the temporary copies of native libraries, whose names change every time the JVM starts.
 * The results are the names that Pyroscope stores, so saved searches keep working. Generated
 * classes occur in all formats, so `stableJavaName` handles them after parsing.
 */
const TEMPORARY_LIBRARIES: readonly (readonly [pattern: RegExp, replacement: string])[] = [
  [temporaryLibrary(String.raw`libzstd-jni-[\d.]+-\d+`), "libzstd-jni-_.so"],
  [
    temporaryLibrary(
      String.raw`(?:lib)?amazonCorrettoCryptoProvider(?:NativeLibraries\.)?[\da-f]{16}(?:/\w+)?`,
    ),
    "libamazonCorrettoCryptoProvider_.so",
  ],
  // This rule matches only 38-digit suffixes. Current agents use a 40-digit checksum, which we keep
  // because it identifies the agent's version.
  [temporaryLibrary(String.raw`libasyncProfiler-[\w-]{1,20}-[\da-f]{38}`), "libasyncProfiler-_.so"],
];

const DOT = 0x2e;
const MAY_BE_TEMPORARY = /zstd-jni|Corretto|asyncProfiler-/;
/** The end of a hidden class's name, as the JDK's recorder writes it. */
const HIDDEN_CLASS = /(?:[+/]0x[\da-f]{8,16}(?:[./]\d+)?|\/\d+)$/;

/**
 * Replaces the variable part of a temporary library's name with `_`. The JDK separates the packages
 * of hidden classes with dots, so those get slashes like all other classes.
 */
export function normalizeClassName(name: string): string {
  if (HIDDEN_CLASS.test(name)) return name.replaceAll(".", "/");
  if (!MAY_BE_TEMPORARY.test(name)) return name;
  return TEMPORARY_LIBRARIES.reduce((text, [pattern, stable]) => text.replace(pattern, stable), name);
}

/**
 * Tells whether a name can be stored as it is, without decoding it. That is safe if the name is
 * ASCII and has no dot, which all of the rules need.
 */
export function isOrdinaryName(name: Uint8Array): boolean {
  for (let at = 0; at < name.length; at++) if (name[at]! >= 0x80 || name[at] === DOT) return false;
  return true;
}

function temporaryLibrary(stem: string): RegExp {
  return new RegExp(String.raw`^(?:\.?/tmp/)?${stem}\.so(?: \(deleted\))?$`);
}
