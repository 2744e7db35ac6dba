/* Annotates a function's source lines with their costs, for the UI and the command. */
import type { LineCost as LineCostMessage } from "@hearth/proto/hearth/v1";

import type { Json } from "./json.ts";

export type LineCost = Json<LineCostMessage>;

export interface FileLines {
  /** Empty if the profiles don't say. */
  readonly file: string;
  /** Sorted by line. */
  readonly costs: readonly LineCost[];
}

/** A line of the listing. It has a cost, a text, or both. */
export interface Row {
  /** 0 if the profiles don't say. */
  readonly line: number;
  readonly cost: LineCost | undefined;
  readonly text: string | undefined;
  /** Whether lines were left out before this one. */
  readonly followsGap: boolean;
}

/** A name such as `init` can be in hundreds of files, and each one has to be found and read. */
export const MAX_FILES_WITH_SOURCE = 3;
/** Size limit of a source file. Larger files are generated code or data. */
export const MAX_SOURCE_BYTES = 2_000_000;

const CONTEXT_LINES = 5;
/** Where only a function's first line is known, we show this many lines after it. */
const BODY_LINES = 25;
/** A line of a minified file can be megabytes long. */
const MAX_LINE_LENGTH = 400;

/** Groups costs by file, the most costly file first. Several files can have the same function. */
export function groupByFile(costs: readonly LineCost[]): FileLines[] {
  return [...Map.groupBy(costs, ({ file = "" }) => file)]
    .map(([file, inFile]) => ({ file, costs: inFile }))
    .sort((a, b) => sumOf(b.costs) - sumOf(a.costs));
}

/**
 * Returns the lines that have a cost. If the source is given, adds their text and the lines around
 * them. A cost whose line is not in the source is still listed.
 */
export function listRows(costs: readonly LineCost[], source: string | undefined, showsBody: boolean): Row[] {
  const texts = source === undefined ? [] : splitLines(source);
  const byLine = new Map(costs.map((cost) => [cost.line ?? 0, cost]));
  const listedLines = new Set(byLine.keys());
  for (const line of byLine.keys()) {
    const last = Math.min(texts.length, line + (showsBody ? BODY_LINES : CONTEXT_LINES));
    if (line > 0)
      for (let near = Math.max(1, line - CONTEXT_LINES); near <= last; near++) listedLines.add(near);
  }
  return [...listedLines]
    .sort((a, b) => a - b)
    .map((line, index) => ({
      line,
      cost: byLine.get(line),
      text: texts[line - 1],
      followsGap: source !== undefined && index > 0 && !listedLines.has(line - 1),
    }));
}

/** Returns the lines of a file, each cut to 400 characters. */
export function splitLines(source: string): string[] {
  return source
    .replace(/\r?\n$/u, "")
    .split(/\r?\n/u)
    .map((text) => text.slice(0, MAX_LINE_LENGTH));
}

function sumOf(costs: readonly LineCost[]): number {
  return costs.reduce((sum, { total = 0 }) => sum + total, 0);
}
