import { frameRoleOf, type IdentifiedFrame, stateAfter } from "@hearth/analysis";
import { grown } from "@hearth/columns";
import { InvalidArgumentError } from "@hearth/errors";
import { compileSearch, MatcherBudget, MAX_MATCHING_STEPS } from "@hearth/labels";
import type { StackFrameFilter } from "@hearth/proto/types/v1";

import type { CallTree } from "../call-table.ts";
import type { IndexedStacks } from "../selection.ts";
import type { SharedTables } from "../stacks/shared-tables.ts";

/** Each group of names takes one bit of a 32-bit word, and {@link IS_KNOWN} takes another. */
export const MAX_MATCH_BITS = 30;
/** Distinguishes an entry that matches nothing from one that has not been looked at yet. */
const IS_KNOWN = 1 << MAX_MATCH_BITS;

/** Folds the frames of a stack into a number below 2^30, such as a bit mask. The root has 0. */
interface MatchRule {
  readonly ofFrame: (frame: IdentifiedFrame) => number;
  readonly ofNode: (ofParent: number, ofFrame: number) => number;
}

/**
 * Matches stack traces against function names. It examines each node of a call table once, however
 * many datasets contain it.
 */
export class StackMatcher {
  readonly #rule: MatchRule;
  readonly #tables: SharedTables;
  readonly #byNode = new WeakMap<object, Int32Array>();
  readonly #byFrame = new WeakMap<object, Int32Array>();

  /**
   * Sets bit `i` for the stack traces that contain any function of `groups[i]`. A name matches a
   * frame, inlined or not, if it equals the frame's stored name or its normalized name (identity).
   */
  static containing(groups: readonly (readonly string[])[], tables: SharedTables): StackMatcher {
    const bits = new Map<string, number>();
    for (const [bit, names] of groups.entries())
      for (const name of names) bits.set(name, (bits.get(name) ?? 0) | (1 << bit));
    return new StackMatcher(tables, {
      ofFrame: ({ name, identity }) => (bits.get(name) ?? 0) | (bits.get(identity) ?? 0),
      ofNode: (ofParent, ofFrame) => ofParent | ofFrame,
    });
  }

  /** Sets bit `i` for the stack traces with a frame whose stored name passes `tests[i]`. */
  static matching(tests: readonly ((name: string) => boolean)[], tables: SharedTables): StackMatcher {
    return new StackMatcher(tables, {
      ofFrame: ({ name }) => tests.reduce((bits, test, bit) => (test(name) ? bits | (1 << bit) : bits), 0),
      ofNode: (ofParent, ofFrame) => ofParent | ofFrame,
    });
  }

  /** Returns `names.length` for the stack traces that start with these stored names. */
  static startingWith(names: readonly string[], tables: SharedTables): StackMatcher {
    const numbers = new Map(names.map((name, i) => [name, i + 1]));
    const wanted = names.map((name) => numbers.get(name));
    const hasDiverged = names.length + 1;
    return new StackMatcher(tables, {
      ofFrame: ({ name }) => numbers.get(name) ?? 0,
      ofNode: (matched, name) =>
        matched >= names.length ? matched : wanted[matched] === name ? matched + 1 : hasDiverged,
    });
  }

  /** Returns the state of each stack trace's thread, which `isIdleState` tests. */
  static threadStates(tables: SharedTables): StackMatcher {
    return new StackMatcher(tables, { ofFrame: frameRoleOf, ofNode: stateAfter });
  }

  private constructor(tables: SharedTables, rule: MatchRule) {
    this.#tables = tables;
    this.#rule = rule;
  }

  /** Returns the result of the rule for each stack trace of a dataset. */
  of({ table, numberOf }: IndexedStacks<CallTree>): Int32Array {
    const { frames, parent, frame, frameTable = table } = table.view();
    const byNode = grown(this.#byNode.get(table) ?? Int32Array.of(IS_KNOWN), parent.length);
    const byFrame = grown(this.#byFrame.get(frameTable) ?? new Int32Array(0), frames.name.length);
    this.#byNode.set(table, byNode);
    this.#byFrame.set(frameTable, byFrame);
    const { ofFrame, ofNode } = this.#rule;
    const identities = this.#tables.identities();
    const matches = new Int32Array(numberOf.length);
    const path: number[] = [];
    for (let i = 0; i < matches.length; i++) {
      for (let node = numberOf[i]!; byNode[node] === 0; node = parent[node]!) path.push(node);
      while (path.length > 0) {
        const node = path.pop()!;
        const own = (byFrame[frame[node]!] ||= IS_KNOWN | ofFrame(identities.of(frames, frame[node]!)));
        byNode[node] = IS_KNOWN | ofNode(byNode[parent[node]!]! & ~IS_KNOWN, own & ~IS_KNOWN);
      }
      matches[i] = byNode[numberOf[i]!]! & ~IS_KNOWN;
    }
    return matches;
  }
}

/** Keeps the stack traces for which `matcher` returns `wanted`. */
export interface StackTest {
  readonly matcher: Pick<StackMatcher, "of">;
  readonly wanted: number;
}

type NameTest = (name: string) => boolean;

/**
 * Turns a frame filter into tests that a stack trace must all pass. It matches only the stored
 * names, which are those that a flame graph shows.
 *
 * @throws {InvalidArgumentError} if a pattern is invalid. The tests throw it if matching is slow.
 */
export function frameTests(filter: StackFrameFilter, tables: SharedTables): StackTest[] {
  const budget = MatcherBudget.ofUser();
  const work = new SearchWork();
  const search = (pattern: string): NameTest => {
    const finds = compileSearch(pattern, budget);
    return (name) => finds(name, work);
  };
  const required: NameTest[] = [
    // A stack trace without frames fails even a filter that only excludes.
    () => true,
    ...filter.includeFunctionNames.map((wanted) => (name: string) => name === wanted),
    ...filter.includeFunctionNameRegexes.map(search),
  ];
  const names = new Set(filter.excludeFunctionNames);
  const patterns = filter.excludeFunctionNameRegexes.map(search);
  const isExcluded: NameTest = (name) => names.has(name) || patterns.some((finds) => finds(name));

  const tests: StackTest[] = [];
  // Each condition takes a bit, so we may need several matchers. The first also has a bit for
  // `isExcluded`, which must stay 0.
  for (let start = 0; start < required.length; start += MAX_MATCH_BITS - 1) {
    const some = required.slice(start, start + MAX_MATCH_BITS - 1);
    const matcher = StackMatcher.matching(start === 0 ? [...some, isExcluded] : some, tables);
    const of = (calls: IndexedStacks<CallTree>): Int32Array => {
      work.steps = 0;
      return matcher.of(calls);
    };
    tests.push({ matcher: { of }, wanted: 2 ** some.length - 1 });
  }
  return tests;
}

/** Limits the matching for each dataset rather than in total, so that long ranges still work. */
class SearchWork {
  steps = 0;

  spend(steps: number): void {
    this.steps += steps;
    if (this.steps <= MAX_MATCHING_STEPS.workerThread) return;
    throw new InvalidArgumentError(
      "matching the regular expressions of frame_filter against the function names takes too long: " +
        `limit=${MAX_MATCHING_STEPS.workerThread} steps (not configurable); use fewer or simpler expressions`,
    );
  }
}
