import type { FileFormat } from "../formats.ts";
import { shapeOf } from "../parsers/folded/text-shape.ts";
import { parserOf, RECORDING_FORMATS } from "../parsers/parsers.ts";
import { isPerfScript } from "../parsers/perf/is-perf-script.ts";
import { recognizeForeignFormat, type ForeignFormat } from "../pprof/foreign-format.ts";
import { isPprof } from "../pprof/is-pprof.ts";
import { scanKeyPaths } from "../reading/json.ts";
import { toUtf8 } from "../reading/text.ts";

/**
 * Recognizes the format of uncompressed data without validating it. Use `chooseFormat` to get an
 * error that describes an unknown file.
 */
export function detectFormat(bytes: Uint8Array): FileFormat | undefined {
  if (isPprof(bytes)) return "pprof";
  const bySignature = RECORDING_FORMATS.find((format) => parserOf(format).hasSignature?.(bytes) === true);
  if (bySignature !== undefined) return bySignature;
  const text = toUtf8(bytes);
  return detectJson(text) ?? detectStacks(text);
}

/** Returns the format of a file that has a known signature, unless it is one that we can read. */
export function otherToolsFormat(bytes: Uint8Array): ForeignFormat | undefined {
  const format = recognizeForeignFormat(bytes);
  return format?.isGeneric === true || format?.readableAs !== undefined ? undefined : format;
}

function detectJson(text: Uint8Array): FileFormat | undefined {
  const signatures = RECORDING_FORMATS.flatMap((format) =>
    (parserOf(format).jsonKeys ?? []).map((keys) => ({ format, keys })),
  );
  const seen = new Set<string>();
  for (const path of scanKeyPaths(text)) {
    seen.add(path);
    const signature = signatures.find(({ keys }) => keys.every((wanted) => seen.has(wanted)));
    if (signature !== undefined) return signature.format;
  }
  return undefined;
}

/** Folded stacks and `perf script` have no signature, so we weigh the signs of each. */
function detectStacks(text: Uint8Array): FileFormat | undefined {
  const shape = shapeOf(text);
  if (shape === "binary") return undefined;
  const isPerf = isPerfScript(text);
  if (shape === "stacks" && !isPerf) return "folded";
  // The remaining signs are weak, so another tool's signature overrules them.
  if (otherToolsFormat(text) !== undefined) return undefined;
  if (isPerf) return "perf";
  return shape === "single-frames" || shape === "mixed-stacks" ? "folded" : undefined;
}
