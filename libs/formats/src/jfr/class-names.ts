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

const MAY_BE_GENERATED = /\$\$|Accessor\d|zstd-jni|Corretto|asyncProfiler-/;

/** Replaces the variable part of a generated class name or temporary library name with `_`. */
export function normalizeClassName(name: string): string {
  if (!MAY_BE_GENERATED.test(name)) return name;
  return GENERATED_NAMES.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), name);
}

function temporaryLibrary(stem: string): RegExp {
  return new RegExp(String.raw`^(?:\.?/tmp/)?${stem}\.so(?: \(deleted\))?$`);
}
