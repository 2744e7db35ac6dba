import { gzipSync } from "node:zlib";
import { InvalidArgumentError } from "@hearth/errors";
import { chooseFormat, detectFormat, parseRecording, toPprof, type RecordingFormat } from "@hearth/formats";
import { decodePprof, gunzipBounded, type PprofProfile } from "@hearth/formats/pprof";
import { stableJavaName } from "@hearth/symbols";
import { type Tree, TreeBuilder } from "@hearth/tree";

import { decodeBundle, encodeBundle, isBundle, type EncodedProfile } from "./pprof-bundle.ts";
import { isFlamebearer, readFlamebearer } from "./read-flamebearer.ts";

export interface NamedFile {
  readonly name: string;
  readonly bytes: Uint8Array;
}

/** The samples of one type in a file. Collapsed stacks have an empty unit. */
export interface FileProfile {
  readonly kind: string;
  readonly unit: string;
  readonly parts: { readonly pprof: PprofProfile; readonly column: number }[];
  /** Takes the place of `parts` if the file is already a flame graph. */
  readonly tree?: Tree;
}

/** The size limit for a file, which applies after decompression and after conversion to pprof. */
const MAX_SIZE_BYTES = 64 * 2 ** 20;
const MAX_PARTS = 10_000;
const MAX_TEXT_BYTES = 4096;
/** Limits the total length of a file's profile type names, which every response repeats. */
const MAX_TYPES_LENGTH = 65_536;
const MAX_NODES = 2_000_000;

const decoder = new TextDecoder();

/**
 * For these formats, clients expect plain sample counts, with the file name as the profile type.
 */
const COUNTED: ReadonlySet<string> = new Set(["folded", "perf", "lines", "tree", "trie"]);

/**
 * Returns the bytes to store for an upload. A JFR file also records environment variables and
 * system properties, which often hold secrets, so we keep only its profiles.
 */
export function storableBytes(upload: Uint8Array): Uint8Array {
  const bytes = gunzipBounded(upload, { maxSizeBytes: MAX_SIZE_BYTES });
  return detectFormat(bytes) === "jfr" ? gzipSync(encodeBundle(convert("jfr", bytes))) : upload;
}

/** Reads a file in any supported format, and returns its profiles by sample type. */
export function readFile(file: NamedFile): Map<string, FileProfile> {
  const profiles = profilesOf(file);
  if ([...profiles.keys()].reduce((sum, type) => sum + type.length, 0) <= MAX_TYPES_LENGTH) return profiles;
  throw new InvalidArgumentError(
    `the profile types of ${file.name} have more than ${MAX_TYPES_LENGTH} characters (not configurable); use fewer or shorter sample types`,
  );
}

function profilesOf(file: NamedFile): Map<string, FileProfile> {
  const bytes = gunzipBounded(file.bytes, { maxSizeBytes: MAX_SIZE_BYTES });
  if (isBundle(bytes)) return groupByType(decodeBundle(bytes), file, false);
  if (isFlamebearer(bytes)) {
    const { name, unit, tree } = readFlamebearer(bytes);
    return new Map([[name || file.name, { kind: "", unit, parts: [], tree }]]);
  }
  const format = chooseFormat(bytes, { fileName: file.name });
  const parts = format === "pprof" ? [{ kind: "", encoded: bytes }] : convert(format, bytes);
  return groupByType(parts, file, COUNTED.has(format));
}

function groupByType(
  parts: Iterable<EncodedProfile>,
  file: NamedFile,
  isCounted: boolean,
): Map<string, FileProfile> {
  const profiles = new Map<string, FileProfile>();
  let partCount = 0;
  for (const { kind, encoded } of parts) {
    const pprof = decodePprof(encoded);
    for (const [column, types] of pprof.sampleTypes.entries()) {
      if (++partCount > MAX_PARTS) throw tooLarge(`${MAX_PARTS} profiles`);
      const isCount = isCounted && textOf(pprof, types.unit) === "count";
      const [type, unit] = isCount ? [file.name, ""] : [textOf(pprof, types.type), textOf(pprof, types.unit)];
      // Different kinds of events can share a sample type, such as "delay" for locks and parking.
      const name = (profiles.get(type)?.kind ?? kind) === kind ? type : `${kind}:${type}`;
      const profile = profiles.get(name) ?? { kind, unit, parts: [] };
      profile.parts.push({ pprof, column });
      profiles.set(name, profile);
    }
  }
  if (profiles.size === 0) throw new InvalidArgumentError(`${file.name} contains no profiles`);
  return profiles;
}

function* convert(format: RecordingFormat, bytes: Uint8Array): Generator<EncodedProfile> {
  let sizeBytes = 0;
  // A sample rate of 0 stops the parser from converting sample counts to time.
  const options = COUNTED.has(format) ? { sampleRateHz: 0, keepsRawFrames: true } : {};
  for (const { kind, ...profile } of parseRecording(format, bytes, options)) {
    // For perf, keep only the first sample type, which is the sample count.
    const sampleTypes = format === "perf" ? kind.sampleTypes.slice(0, 1) : kind.sampleTypes;
    for (const encoded of toPprof({ ...profile, kind: { ...kind, sampleTypes } }, MAX_SIZE_BYTES / 8)) {
      if ((sizeBytes += encoded.length) > MAX_SIZE_BYTES)
        throw tooLarge(`${MAX_SIZE_BYTES} bytes of samples`);
      yield { kind: kind.name, encoded };
    }
  }
}

/** Sums a profile's samples by stack. We skip negative values, which a flame graph cannot show. */
export function treeOf({ parts, tree: complete }: FileProfile, maxNodes: number): Tree {
  if (complete) return complete;
  const tree = new TreeBuilder();
  for (const { pprof, column } of parts) {
    const { count, location, locationEnd, value, valueEnd } = pprof.samples;
    const namesOf = locationNames(pprof, tree);
    for (let sample = 0; sample < count; sample++) {
      const at = (valueEnd[sample - 1] ?? 0) + column;
      const [low, high] = [value.low[at]!, value.high?.[at] ?? 0];
      if (at >= valueEnd[sample]! || low < 0) continue;
      let node = 0;
      for (let i = locationEnd[sample]! - 1; i >= (locationEnd[sample - 1] ?? 0); i--) {
        for (const name of namesOf(location[i]!)) node = tree.child(node, name);
        if (tree.nodeCount > MAX_NODES) throw tooLarge(`${MAX_NODES} call paths`);
      }
      tree.addSelf(node, low, high);
    }
  }
  // Like Pyroscope, we keep stacks whose value is 0, but only if they fit within the node limit.
  return tree.build({ keepsZeros: maxNodes === 0 || tree.nodeCount <= maxNodes });
}

/**
 * Returns a function that maps a location to its function names, outermost first. A location
 * without functions is named after its address.
 */
function locationNames(pprof: PprofProfile, tree: TreeBuilder): (location: number) => Uint32Array {
  const { locations, lines, functions } = pprof;
  const byString: number[] = [];
  const byLocation: Uint32Array[] = [];
  const nameOf = (string = 0): number =>
    (byString[string] ??= tree.name(stableJavaName(textOf(pprof, string))));
  const resolve = (location: number): Uint32Array => {
    const called = lines.functionIndex.subarray(
      locations.firstLine[location] ?? 0,
      locations.firstLine[location + 1] ?? 0,
    );
    if (called.length > 0) return called.map((index) => nameOf(functions.name[index])).reverse();
    const address =
      (BigInt(locations.addressHigh?.[location] ?? 0) << 32n) + BigInt(locations.addressLow[location] ?? 0);
    return Uint32Array.of(tree.name(`0x${address.toString(16)}`));
  };
  return (location) => (byLocation[location] ??= resolve(location));
}

function textOf({ bytes, strings }: PprofProfile, index: number): string {
  const start = strings.start[index] ?? 0;
  return decoder.decode(bytes.subarray(start, Math.min(strings.end[index] ?? 0, start + MAX_TEXT_BYTES)));
}

function tooLarge(limit: string): InvalidArgumentError {
  return new InvalidArgumentError(
    `the file has more than ${limit} (not configurable); record for a shorter time`,
  );
}
