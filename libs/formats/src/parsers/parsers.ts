import { parseFolded, parseLines } from "./folded/parse-folded.ts";
import { parseGperftools } from "./gperftools/parse-gperftools.ts";
import { parseJfr, type JfrOptions } from "./jfr/parse-jfr.ts";
import type { ParsedProfile } from "../parsed/parsed-profile.ts";
import { parsePerfScript } from "./perf/parse-perf-script.ts";
import { parseSpeedscope } from "./speedscope/parse-speedscope.ts";
import { kindOf, type StatedKind } from "../parsed/stated-kind.ts";
import { parseTree } from "./tree/parse-tree.ts";
import { parseTrie } from "./trie/parse-trie.ts";
import { parseCpuProfile } from "./v8/parse-cpu-profile.ts";
import { parseHeapProfile } from "./v8/parse-heap-profile.ts";

const PARSERS = {
  jfr: parseJfr,
  folded: parseFolded,
  lines: parseLines,
  tree: parseTree,
  trie: parseTrie,
  speedscope: parseSpeedscope,
  perf: parsePerfScript,
  cpuprofile: parseCpuProfile,
  heapprofile: parseHeapProfile,
  gperftools: parseGperftools,
};

export type RecordingFormat = keyof typeof PARSERS;

export interface RecordingOptions extends JfrOptions, StatedKind {}

/**
 * Parses a decompressed file in any of the supported formats.
 *
 * @throws {FormatError} if the file is unreadable. This may also happen during iteration.
 */
export function parseRecording(
  format: RecordingFormat,
  bytes: Uint8Array,
  options: RecordingOptions = {},
): Iterable<ParsedProfile> {
  const described = { ...options, kind: kindOf(options), hasKindSuffix: options.suffix !== undefined };
  return PARSERS[format](bytes, described);
}
