import { Lines, TAB } from "../../reading/text.ts";
import { findSeparator, isComment, readValue } from "../folded/folded-line.ts";
import { findSymbol } from "./frame-line.ts";
import { parseSampleHeader } from "./sample-header.ts";

const MAX_INSPECTED_LINES = 16;
/** perf ends a frame with its binary or offset. It also pads the address to a fixed width. */
const FRAME_END = /^(?=.*\)$).*\s\([/[]|(?:\s\(inlined\)|\+0x[\da-f]+)$/s;
const FRAME_START = /^\t[\da-f ]{15}[\da-f](?: |$)/;
const FRAME_END_LENGTH = 512;

/** Tells the output of `perf script` from folded stacks and other text by its first lines. */
export function isPerfScript(text: Uint8Array): boolean {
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
