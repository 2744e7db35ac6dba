import { InvalidArgumentError } from "@hearth/errors";
import { recognizeForeignFormat, type ForeignFormat } from "@hearth/formats/pprof";
import { bytesTag, numberTag, WireReader } from "@hearth/columns/protobuf";
import { findSeparator, isComment, readValue } from "../parsers/folded/folded-line.ts";
import { shapeOf } from "../parsers/folded/text-shape.ts";
import { openWords } from "../parsers/gperftools/words.ts";
import { findSymbol } from "../parsers/perf/frame-line.ts";
import { isPerfData } from "../parsers/perf/parse-perf-script.ts";
import { parseSampleHeader } from "../parsers/perf/sample-header.ts";
import { scanKeyPaths } from "../reading/json.ts";
import { decodeText, Lines, TAB, toUtf8 } from "../reading/text.ts";

export type DetectedFormat =
  | "pprof"
  | "jfr"
  | "folded"
  | "speedscope"
  | "perf"
  | "cpuprofile"
  | "heapprofile"
  | "gperftools";

const MAX_INSPECTED_LINES = 16;
/** perf ends a frame with its binary or offset. It also pads the address to a fixed width. */
const FRAME_END = /(?:\s\((?:[/[].*|inlined)\)|\+0x[\da-f]+)$/;
const FRAME_START = /^\t[\da-f ]{15}[\da-f](?: |$)/;
const FRAME_END_LENGTH = 512;

const PPROF_STRING_TAG = bytesTag(6);
const PPROF_TAGS = new Set([
  ...[1, 2, 3, 4, 5, 11, 13].map((field) => bytesTag(field)),
  ...[7, 8, 9, 10, 12, 13, 14, 15].map((field) => numberTag(field)),
]);

/** The combinations of keys that identify each JSON format. */
const JSON_SIGNATURES: readonly (readonly [DetectedFormat, ...string[]])[] = [
  ["speedscope", "$schema", "profiles"],
  ["speedscope", "shared", "profiles"],
  ["heapprofile", "head.selfSize"],
  ["heapprofile", "profile.head.selfSize"],
  ["cpuprofile", "head.hitCount"],
  ["cpuprofile", "head", "startTime"],
  ["cpuprofile", "nodes.callFrame"],
  ["cpuprofile", "profile.nodes"],
  ["cpuprofile", "traceEvents"],
  ["cpuprofile", "ph", "pid"],
];

/**
 * Recognizes the format of uncompressed data without validating it. The `lines`, `tree` and `trie`
 * formats have no distinguishing features, so they are never detected. Use `chooseFormat` to get
 * an error that describes an unknown file.
 */
export function detectFormat(bytes: Uint8Array): DetectedFormat | undefined {
  if (decodeText(bytes, 0, 4) === "FLR\0") return "jfr";
  if (isPprof(bytes)) return "pprof";
  if (openWords(bytes) !== undefined) return "gperftools";
  // We cannot read a binary perf.data file, but the perf parser's error says how to convert it.
  if (isPerfData(bytes)) return "perf";
  const text = toUtf8(bytes);
  const json = detectJson(text);
  if (json !== undefined) return json;
  const shape = shapeOf(text);
  if (shape === "binary") return undefined;
  const isPerf = isPerfScript(text);
  if (shape === "stacks" && !isPerf) return "folded";
  // The remaining signs are weak, so another tool's signature overrules them.
  if (otherToolsFormat(text) !== undefined) return undefined;
  if (isPerf) return "perf";
  return shape === "single-frames" || shape === "mixed-stacks" ? "folded" : undefined;
}

/**
 * Skips to the first entry of pprof's string table, which is always empty. Its length is encoded as
 * a zero byte, which does not occur in text, so a text file is never mistaken for pprof.
 */
function isPprof(bytes: Uint8Array): boolean {
  const reader = new WireReader(bytes);
  try {
    while (reader.position < bytes.length) {
      const tag = bytes[reader.position++]!;
      if (tag === PPROF_STRING_TAG) return bytes[reader.position] === 0;
      if (!PPROF_TAGS.has(tag)) return false;
      reader.skip(tag, bytes.length);
    }
  } catch (error) {
    if (!(error instanceof InvalidArgumentError)) throw error;
  }
  return false;
}

function detectJson(text: Uint8Array): DetectedFormat | undefined {
  const seen = new Set<string>();
  for (const path of scanKeyPaths(text)) {
    seen.add(path);
    const signature = JSON_SIGNATURES.find(([, ...keys]) => keys.every((wanted) => seen.has(wanted)));
    if (signature !== undefined) return signature[0];
  }
  return undefined;
}

/** Returns the format of a file that has a known signature, unless it is one that we can read. */
export function otherToolsFormat(bytes: Uint8Array): ForeignFormat | undefined {
  const format = recognizeForeignFormat(bytes);
  return format?.isGeneric === true || format?.remedy.includes("format=") ? undefined : format;
}

function isPerfScript(text: Uint8Array): boolean {
  const lines = new Lines(text);
  let followsEvent = false;
  for (let lineCount = 0; lineCount < MAX_INSPECTED_LINES && lines.next();) {
    if (lines.start === lines.end || isComment(lines)) continue;
    const line = lines.text();
    const { time, event, command, period, frame } = parseSampleHeader(line);
    // Check for a perf header even if the line has a count. The details of a tracepoint may end
    // with a number, which makes the line look like a folded stack.
    const hasSource = command === "" ? period !== undefined : !command.includes(";");
    if (time !== undefined && event !== "" && hasSource) return true;
    const hasCount = readValue(lines, findSeparator(lines)) !== undefined;
    const isFrame = (followsEvent || text[lines.start] === TAB) && findSymbol(lines) !== undefined;
    // Assembly and symbol tables start with hexadecimal words too, so a frame needs a second sign.
    const hasPerfLayout = FRAME_START.test(line) || FRAME_END.test(line.slice(-FRAME_END_LENGTH));
    if (!hasCount && (isFrame || frame !== undefined) && hasPerfLayout) return true;
    if (!hasCount && frame !== undefined && (time !== undefined || event !== "")) return true;
    followsEvent = event !== "" && !hasCount;
    lineCount++;
  }
  return false;
}
