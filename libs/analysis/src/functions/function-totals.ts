import { PairInterner } from "@hearth/symbols";

import { type FunctionName, parseFunctionName } from "../names/function-name.ts";
import type { Origin } from "../names/known-code.ts";
import { type OwnCodeGuess, originsByGuess } from "../names/own-code.ts";
import type { CallNodes } from "../weighted-call-tree.ts";
import type { CallPair, FunctionSums, KnownOrigins, NodeIndex } from "./function-index.ts";
import { addLibrary, type LibraryTotal, sumLibraries } from "./library-totals.ts";

/** A profile's values by function, call pair and library. Those of its parts add up. */
export interface FunctionTotals {
  readonly total: number;
  /** The value of the stacks that contain a match of the search. */
  readonly matched: number;
  /** Rows without a value are left out. */
  readonly functions: readonly FunctionTotal[];
  readonly calls: readonly CallPairTotal[];
  readonly libraries: readonly LibraryTotal[];
}

export interface FunctionTotal {
  readonly name: string;
  readonly owner: Origin;
  readonly self: number;
  /** The value of all stacks that contain the function. A recursive stack counts once. */
  readonly total: number;
}

export interface CallPairTotal extends CallPair {
  readonly value: number;
}

/**
 * Decides which call pair (the last own function on a stack, and its callee) a stack counts toward.
 * The parts of a profile add up only under the same rules, so these are passed around as JSON.
 */
export interface PairRules {
  readonly guess: OwnCodeGuess;
  /** Whether stacks without own code count toward their leaf, instead of their entry function. */
  readonly usesLeaves: boolean;
}

export function totalsOf(index: NodeIndex, sums: FunctionSums): FunctionTotals {
  const { tree, origins, pairs } = index;
  const functions = tree.names
    .map((name, i) => ({ name, owner: origins[i]!, self: sums.selfByName[i]!, total: sums.totalByName[i]! }))
    .filter(({ total }) => total > 0);
  const calls = pairs
    .map(({ caller, callee, owner }, i) => ({ caller, callee, owner, value: sums.byPair[i]! }))
    .filter(({ value }) => value > 0);
  const libraries = sumLibraries(index, sums.selfByNode);
  return { total: sums.total, matched: sums.matched, functions, calls, libraries };
}

/** Sums self values by origin, which says whose code a function is. Rows call it `owner`. */
export function selfByOrigin({ functions }: FunctionTotals): Record<Origin, number> {
  const sums = { own: 0, library: 0, standard: 0, runtime: 0 };
  for (const { owner, self } of functions) sums[owner] += self;
  return sums;
}

/**
 * Counts each stack toward its deepest own function, or else toward the callee of its call pair.
 * These values add up to the total.
 */
export function ownValues({ calls }: Pick<FunctionTotals, "calls">): Map<string, number> {
  const values = new Map<string, number>();
  for (const { caller, callee, value } of calls)
    values.set(caller || callee, (values.get(caller || callee) ?? 0) + value);
  return values;
}

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

/** Adds up the totals of the parts of a profile. */
export class TotalsSum implements FunctionTotals {
  total = 0;
  matched = 0;
  readonly functions: Mutable<FunctionTotal>[] = [];
  readonly calls: Mutable<CallPairTotal>[] = [];
  readonly #positions = new Map<string, number>();
  readonly #pairs = new PairInterner();
  readonly #libraries = new Map<string, LibraryTotal>();

  get libraries(): LibraryTotal[] {
    return [...this.#libraries.values()];
  }

  /** @param factor - multiplies the values. With 0, only the rows are added. */
  add({ total, matched, functions, calls, libraries }: FunctionTotals, factor = 1): void {
    this.total += factor * total;
    this.matched += factor * matched;
    for (const row of functions) {
      if (!this.#positions.has(row.name))
        this.#positions.set(
          row.name,
          this.functions.push({ name: row.name, owner: row.owner, self: 0, total: 0 }),
        );
      const sum = this.functions[this.#positionOf(row.name) - 1]!;
      sum.self += factor * row.self;
      sum.total += factor * row.total;
    }
    for (const row of libraries) addLibrary(this.#libraries, { ...row, value: factor * row.value });
    for (const row of calls) {
      const pair = this.#pairs.intern(
        row.caller ? this.#positionOf(row.caller) : 0,
        row.callee ? this.#positionOf(row.callee) : 0,
      );
      (this.calls[pair] ??= { ...row, value: 0 }).value += factor * row.value;
    }
  }

  /** Returns the position of a function in `functions`, counted from 1, or 0 if it is missing. */
  #positionOf(name: string): number {
    return this.#positions.get(name) ?? 0;
  }
}

/** Finds the origins in a profile that is read as several trees, examining each function once. */
export class OriginCache {
  readonly rules: PairRules;
  readonly #known = new Map<string, { readonly origin: Origin; readonly parsed: FunctionName }>();

  constructor(rules: PairRules) {
    this.rules = rules;
  }

  /** @param parse - lets a caller with many profiles remember the names that it has parsed. */
  of(tree: CallNodes, parse = parseFunctionName): KnownOrigins & PairRules {
    const { guess, usesLeaves } = this.rules;
    const unknown = [...tree.names.keys()].filter((i) => !this.#known.has(tree.names[i]!));
    if (unknown.length > 0) {
      for (const [i, found] of originsByGuess(tree, unknown, guess, parse).entries())
        this.#known.set(tree.names[unknown[i]!]!, found);
    }
    const all = tree.names.map((name) => this.#known.get(name)!);
    return {
      origins: all.map(({ origin }) => origin),
      parsedNames: all.map(({ parsed }) => parsed),
      guess,
      usesLeaves,
    };
  }
}
