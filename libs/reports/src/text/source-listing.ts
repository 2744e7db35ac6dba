/* Annotates a function's source lines with their costs, for the UI and the CLI. */
import { parseFunctionName } from "@hearth/analysis";
import type { LineCost as LineCostMessage } from "@hearth/proto/hearth/v1";

import type { Json } from "./api.ts";
import { reportsOnlyFirstLine } from "./verdicts.ts";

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

/** Profilers attribute a few samples to the wrong line, so lines below this share are ignored. */
const MIN_LINE_SHARE = 0.05;
/** We look this many lines up and down for calls that have moved. */
const MAX_SHIFT = 30;

const NO_CODE = /^(?:$|\/\/|# |\/\*\*?$|\*\/$)/u;
const TOP_LEVEL_FUNCTION = /^(?:export |pub )?(?:async )?(?:func|def|function|fn) /u;
const DECLARATION = /\b(?:func|def|function|fn|void|static|public|protected|private) /u;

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

/**
 * Detects that a source file is not the one that ran. Profiles have no checksums, so we compare
 * their names and lines with the text. That reveals most moved code, but cannot prove a match.
 *
 * Returns a note such as "This file doesn’t seem to match the profile: line 7 has no code.", or
 * undefined if nothing speaks against the file.
 *
 * @param costs - the function's lines in this file.
 */
export function describeMismatch(
  source: string,
  costs: readonly LineCost[],
  functionName: string,
): string | undefined {
  const reason = findReason(splitLines(source), costs, functionName);
  return reason && `This file doesn’t seem to match the profile: ${reason}.`;
}

function sumOf(costs: readonly LineCost[]): number {
  return costs.reduce((sum, { total = 0 }) => sum + total, 0);
}

function findReason(
  texts: readonly string[],
  costs: readonly LineCost[],
  functionName: string,
): string | undefined {
  const beyond = costs.find(({ line = 0 }) => line > texts.length);
  if (beyond) return `it ends before line ${beyond.line}`;
  const sum = costs.reduce((sum, { total = 0 }) => sum + total, 0);
  const costly = costs.filter(({ line = 0, total = 0 }) => line > 0 && total > MIN_LINE_SHARE * sum);
  const name = identifierOf(functionName);
  for (const { line = 0 } of costly) {
    // The code of a module starts in line 1, whatever that line holds.
    if (line > 1 && NO_CODE.test(texts[line - 1]!.trim())) return `line ${line} has no code`;
    if (name && !mayBeIn(texts, line, name)) return `line ${line} is not in ${name}`;
  }
  if (!reportsOnlyFirstLine(functionName) && haveCallsMoved(texts, costly))
    return "its calls are on other lines";
  return undefined;
}

/** Returns a function's name as the source spells it, unless the compiler has made the name up. */
function identifierOf(functionName: string): string | undefined {
  const name = parseFunctionName(functionName).forms.at(-1)!;
  return /^\w{1,100}$/u.test(name) && name !== "init" ? name : undefined;
}

/** Tells whether the function is named above a line, with no other function starting in between. */
function mayBeIn(texts: readonly string[], line: number, name: string): boolean {
  // A Python function starts at its first decorator, which precedes its name.
  if (texts[line - 1]!.trimStart().startsWith("@")) return true;
  const nearest = texts
    .slice(0, line)
    .findLast((text) => text.includes(name) || TOP_LEVEL_FUNCTION.test(text));
  return nearest?.includes(name) ?? false;
}

/**
 * Tells whether the calls that the profile reports are on other lines of the source. A callee's
 * name may be missing from its line for a good reason, as in a call through a variable or by the
 * runtime. So we require that no line names its callee, and that shifting all line numbers by the
 * same amount, such as +3, makes at least half of them do so.
 */
function haveCallsMoved(texts: readonly string[], costs: readonly LineCost[]): boolean {
  const calls = costs.flatMap(({ line = 0, callees = [] }) => {
    const name = identifierOf(callees[0]?.name ?? "");
    return name ? [{ index: line - 1, name }] : [];
  });
  if (calls.length === 0 || calls.some(({ index, name }) => texts[index]!.includes(name))) return false;
  for (let shift = -MAX_SHIFT; shift <= MAX_SHIFT; shift++) {
    const found = calls.filter(({ index, name }) => hasCall(texts[index + shift] ?? "", name));
    if (found.length >= calls.length / 2) return true;
  }
  return false;
}

function hasCall(text: string, name: string): boolean {
  const index = text.indexOf(`${name}(`);
  return index >= 0 && !/\w/u.test(text[index - 1] ?? "") && !DECLARATION.test(text);
}
