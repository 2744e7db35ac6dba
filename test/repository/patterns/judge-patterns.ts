/*
 * Asks recheck how the time of a pattern grows with its input. Its automaton checker is exact, but
 * it supports no lookaround and needs seconds for a large pattern, so those patterns are fuzzed.
 * Every limit counts steps and the seed is fixed, so a busy machine gives the same results.
 */
import { check, type Diagnostics, type Parameters } from "recheck";

import type { Pattern, Site } from "./find-patterns.ts";

/** A quadratic pattern needs a few milliseconds for this many characters. */
const MAX_BOUND_CHARACTERS = 4096;

/** An escape, a class, the end of a group that may repeat three times or more, or one character. */
const GROUP_TOKEN = /\\.|\[(?:\\.|[^\\\]])*\]|\)(?:[*+]|\{(?!(?:\d,)?[12]\})[\d,]+\})|./gsu;

const PARAMETERS: Parameters = {
  timeout: null,
  seedingTimeout: null,
  incubationTimeout: null,
  attackTimeout: null,
  // A negative value turns off the step that times an attack on the real engine.
  recallTimeout: -1,
  randomSeed: 1,
  maxPatternSize: 40,
  maxNFASize: 3000,
  maxSimpleRepeatCount: 8,
  maxIteration: 2,
  maxInitialGenerationSize: 60,
  maxGenerationSize: 20,
  crossoverSize: 5,
  mutationSize: 10,
  maxAttackStringSize: 20_000,
  attackLimit: 2_000_000,
};

/** Returns what is wrong with the patterns of a line, or with its exception. */
export async function problemsOf({ place, literals, built, boundCharacters }: Site): Promise<string[]> {
  if (built?.length === 0)
    return [`${place}: build the pattern from constants when the module loads, or use libs/labels`];
  const problems: string[] = [];
  let isExceptionUsed = false;
  for (const pattern of [...literals, ...(built ?? [])]) {
    const result = await diagnose(pattern);
    const subject = `${place}: /${pattern.source}/`;
    if (result.status === "unknown")
      problems.push(`${subject} cannot be checked: ${JSON.stringify(result.error)}`);
    if (result.status !== "vulnerable") continue;
    const { complexity, attack } = result;
    const isQuadratic = complexity.type === "polynomial" && complexity.degree === 2;
    if (isQuadratic && boundCharacters !== undefined) isExceptionUsed = true;
    else problems.push(`${subject} takes ${complexity.summary} time on ${attack.pattern}`);
  }
  if (boundCharacters === undefined || problems.length > 0) return problems;
  if (!isExceptionUsed) return [`${place}: nothing on this line backtracks, so remove the exception`];
  return boundCharacters > MAX_BOUND_CHARACTERS
    ? [`${place}: the bound must be at most ${MAX_BOUND_CHARACTERS} characters`]
    : [];
}

async function diagnose({ source, flags }: Pattern): Promise<Diagnostics> {
  const result = await check(source, flags, PARAMETERS);
  if (result.checker !== "fuzz") return result;
  // The fuzzer can miss that a pattern is exponential. Only a repeated group can be, and on its own
  // such a group is small enough for the automaton.
  for (const group of repeatedGroups(source)) {
    const exact = await check(`^${group}$`, flags.replace("m", ""), { ...PARAMETERS, checker: "automaton" });
    if (exact.status === "unknown" || exact.complexity.type === "exponential") return exact;
  }
  return result;
}

/** Leaves out lookarounds. They only rule out ways to match, so a safe group stays safe. */
function repeatedGroups(source: string): string[] {
  const groups: string[] = [];
  const open = [""];
  for (const [token] of source.matchAll(GROUP_TOKEN)) {
    if (token.startsWith("(")) open.push("");
    open.push(open.pop()! + token);
    if (!token.startsWith(")")) continue;
    const group = open.pop()!;
    if (/^\(\?<?[=!]/u.test(group)) continue;
    if (token !== ")") groups.push(`${group.slice(0, -token.length)})+`);
    open.push(open.pop()! + group);
  }
  return groups;
}
