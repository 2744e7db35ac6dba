/*
 * Notices that a source file is not the one that ran. Profiles have no checksums, so we compare
 * their names and lines with the text. That reveals most moved code, but cannot prove a match.
 */
import { parseFunctionName } from "@hearth/analysis";

import { splitLines, type LineCost } from "./source-listing.ts";
import { reportsOnlyFirstLine } from "./verdicts.ts";

/** Profilers attribute a few samples to the wrong line, so lines below this share are ignored. */
const MIN_LINE_SHARE = 0.05;
/** We look this many lines up and down for calls that have moved. */
const MAX_SHIFT = 30;

const NO_CODE = /^(?:$|\/\/|# |\/\*\*?$|\*\/$)/u;
const TOP_LEVEL_FUNCTION = /^(?:export |pub )?(?:async )?(?:func|def|function|fn) /u;
const DECLARATION = /\b(?:func|def|function|fn|void|static|public|protected|private) /u;

/**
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
 * A call through a variable or by the runtime has no name in the source. A missing name therefore
 * counts only if no line has its callee, and one shift puts half of the calls in place.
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
