import { PairInterner } from "@hearth/symbols";

import { type FunctionName, parseFunctionName } from "../names/function-name.ts";
import { repositoryOf } from "../names/go-modules.ts";
import type { Origin } from "../names/known-code.ts";
import { type OwnCodeGuess, originsByGuess } from "../names/own-code.ts";
import type { CallNodes } from "../weighted-call-tree.ts";
import type { CallPair, FunctionSums, KnownOrigins, NodeIndex } from "./function-index.ts";

/**
 * A profile's values by function, call pair and library. If a profile is read in parts, the totals
 * of the parts add up to those of the whole.
 */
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
  /**
   * Whether a stack without own code counts toward its leaf function, instead of its entry
   * function. It is set for profiles that have little own code.
   */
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

/**
 * Adds the totals of another part of a profile, and may change `known`. Most services come in one
 * part, which is not copied.
 */
export function withPart(known: FunctionTotals | undefined, part: FunctionTotals): FunctionTotals {
  if (!known) return part;
  const sum = known instanceof TotalsSum ? known : new TotalsSum();
  if (sum !== known) sum.add(known);
  sum.add(part);
  return sum;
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

/*
 * Self values would give most of a library's cost to the runtime and the standard library, and
 * totals would give everything to the web framework. So a stack counts toward its deepest frame
 * that is own code or in a library. A standard package counts where no library has called it.
 */

/** The JSON form of `hearth.v1.LibraryTotal`, which documents the fields. */
export interface LibraryTotal {
  readonly name: string;
  readonly owner: Origin;
  readonly value: number;
}

/** These rows hold the code that is in no named library. */
const UNNAMED: Readonly<Record<Origin, string>> = {
  own: "(your code)",
  library: "(other libraries)",
  standard: "(standard library)",
  runtime: "(runtime)",
};

/** Sums a profile by library. The rows add up to its total. Idle frames have rows of their own. */
function sumLibraries(index: NodeIndex, selfByNode: ArrayLike<number>): LibraryTotal[] {
  const { origins, parsedNames, idleFrameOf } = index;
  const { names, parent, name } = index.tree;
  // For each node, this holds the function whose library gets the node's value.
  const charged = new Uint32Array(parent.length);
  const [busy, idle] = [new Float64Array(names.length), new Float64Array(names.length)];
  for (let node = 1; node < parent.length; node++) {
    const [current, above] = [name[node]!, charged[parent[node]!]!];
    charged[node] = parent[node] === 0 || takesOver(origins[current]!, origins[above]!) ? current : above;
    if (idleFrameOf[node] === 0) busy[charged[node]!]! += selfByNode[node]!;
    else idle[name[idleFrameOf[node]!]!]! += selfByNode[node]!;
  }
  const rows = new Map<string, LibraryTotal>();
  for (const [i, owner] of origins.entries()) {
    if (busy[i]! > 0)
      addLibrary(rows, { name: libraryOf(parsedNames[i]!, owner) || UNNAMED[owner], owner, value: busy[i]! });
    if (idle[i]! > 0) addLibrary(rows, { name: names[i]!, owner: "runtime", value: idle[i]! });
  }
  return [...rows.values()];
}

/** Adds a row to the one with the same name. */
function addLibrary(rows: Map<string, LibraryTotal>, row: LibraryTotal): void {
  rows.set(row.name, { ...row, value: row.value + (rows.get(row.name)?.value ?? 0) });
}

/**
 * Whether a frame's value goes to its own library, rather than to the one charged for its caller.
 */
function takesOver(callee: Origin, caller: Origin): boolean {
  return callee === "standard" ? caller === "own" || caller === "runtime" : callee !== "runtime";
}

/** Names the library or standard package of a function. Own code and the runtime have none. */
export function libraryOf({ syntax, package: name, file }: FunctionName, origin: Origin): string {
  if (origin === "own" || origin === "runtime") return "";
  // A Java package starts with its organization, and usually goes on with the library.
  if (syntax === "java") return name.split(".", 3).join(".");
  if (syntax === "dotnet") return name.split(".", 2).join(".");
  if (syntax === "go") return repositoryOf(name);
  if (syntax !== "script") return file || name;
  const standardModule = /^lib\/(?:python3|ruby)\/([^/.]+)/u.exec(file)?.[1];
  return standardModule ?? /^(?:@[^/]+\/|node:internal\/)?[^/]*/u.exec(name)![0];
}
