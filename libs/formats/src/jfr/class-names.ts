/**
 * Rules for names that change every time the JVM starts. Without them, the same code would show up
 * as a different function for each process. The results are the names that Pyroscope stores, so
 * saved searches keep working.
 */
const GENERATED_NAMES: readonly (readonly [pattern: RegExp, replacement: string])[] = [
  [/(?<=^jdk\/internal\/reflect\/GeneratedMethodAccessor)\d+$/, "_"],
  [/(\$\$Lambda)(?:\d+|\$?\d*[./](?:0x)?[\da-f]+)$/, "$1_"],
  [/(\$\$EnhancerBySpringCGLIB\$\$).*/s, "$1_"],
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

const DOLLAR = 0x24;
const DOT = 0x2e;
const DIGIT_ZERO = 0x30;
const MAY_BE_GENERATED = /\$\$|Accessor\d|zstd-jni|Corretto|asyncProfiler-/;

/** Replaces the variable part of a generated class name or temporary library name with `_`. */
export function normalizeClassName(name: string): string {
  if (!MAY_BE_GENERATED.test(name)) return name;
  return GENERATED_NAMES.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), name);
}

/**
 * Tells whether a name can be stored as it is, without decoding it. That is safe if the name is
 * ASCII and none of the rules can match, because they all need `$$`, a dot, or a final digit.
 */
export function isOrdinaryName(name: Uint8Array): boolean {
  let previous = 0;
  for (let at = 0; at < name.length; at++) {
    const byte = name[at]!;
    if (byte >= 0x80 || byte === DOT || (byte === DOLLAR && previous === DOLLAR)) return false;
    previous = byte;
  }
  return previous < DIGIT_ZERO || previous > DIGIT_ZERO + 9;
}

function temporaryLibrary(stem: string): RegExp {
  return new RegExp(String.raw`^(?:\.?/tmp/)?${stem}\.so(?: \(deleted\))?$`);
}
