import type { IdentifiedFrame } from "@hearth/analysis";
import { grown } from "@hearth/columns";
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
 * Matches stack traces against function names. It examines each node of a table once, however many
 * datasets contain it.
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
