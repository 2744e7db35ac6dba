/**
 * The real files that the parser fuzzer mutates. Short excerpts are added so that a million inputs
 * take minutes rather than hours.
 */
import type { RecordingFormat } from "@hearth/formats/table";

import { realFile, realFileNames } from "../../../libs/formats/test/real-files.ts";
import { goldenProfile } from "../../conformance/golden-case.ts";

const EXCERPT_BYTES = 2000;
const WORD_BYTES = 8;

export const CORPORA: Record<RecordingFormat, () => Uint8Array[]> = {
  folded: real(/\.(?:folded|collapsed)$/u, firstLines),
  lines: real(/\.(?:folded|collapsed)$/u, firstLines),
  tree: () => [goldenProfile("tree-frames.bin")],
  trie: () => [goldenProfile("trie-keys.bin")],
  speedscope: real(/\.speedscope\.json$/u),
  perf: real(/^perf-/u, firstLines),
  cpuprofile: real(/\.cpuprofile$/u),
  heapprofile: real(/\.heapprofile$/u, firstBranch),
  gperftools: real(/\.prof$/u, firstRecord),
  // Leave out the two unfinished recordings, because the parser would stop at their header.
  jfr: real(/(?<!first-second|ap44-killed)\.jfr$/u),
};

function real(pattern: RegExp, excerptOf?: (file: Buffer) => Buffer): () => Buffer[] {
  return () =>
    realFileNames(pattern)
      .map(realFile)
      .flatMap((file) => (excerptOf ? [file, excerptOf(file)] : [file]));
}

function firstLines(file: Buffer): Buffer {
  return file.subarray(0, file.lastIndexOf("\n", EXCERPT_BYTES) + 1 || EXCERPT_BYTES);
}

function firstBranch(file: Buffer): Buffer {
  const keepFirst = (_key: string, value: unknown): unknown =>
    Array.isArray(value) ? value.slice(0, 1) : value;
  return Buffer.from(JSON.stringify(JSON.parse(file.toString()), keepFirst));
}

/** Keeps the five words of the header, one sample, the trailer and the first few mappings. */
function firstRecord(file: Buffer): Buffer {
  const depth = file.readUInt32LE(6 * WORD_BYTES);
  const trailer = file.lastIndexOf(0) + 1 - 3 * WORD_BYTES;
  return Buffer.concat([file.subarray(0, (7 + depth) * WORD_BYTES), file.subarray(trailer, trailer + 500)]);
}
