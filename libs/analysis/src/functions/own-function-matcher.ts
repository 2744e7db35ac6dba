import { Arena } from "@hearth/columns";

import { type IdentifiedFrame, IdentityTable } from "../names/identify-functions.ts";
import { originsByGuess } from "../names/own-code.ts";
import type { CallNodes } from "../weighted-call-tree.ts";
import { NO_NAME, numberPairs } from "./function-index.ts";
import { FunctionRoles } from "../names/function-roles.ts";
import type { PairRules } from "./function-totals.ts";

/**
 * The memory that is reused between trees. It fits the tree of the largest subsample (a stored
 * subset of a dataset's samples).
 */
const KEPT_BYTES = 16 << 20;

/**
 * Tells which of the `wanted` functions a stack counts toward, as `ownValues` does: usually its
 * deepest function in the application's own code. It examines each name once, however many trees of
 * a profile it is given.
 */
export class OwnFunctionMatcher {
  readonly #wanted: ReadonlyMap<string, number>;
  readonly #rules: PairRules;
  readonly #functions = new IdentityTable();
  readonly #roles = new FunctionRoles();
  /** For each name, 1 plus its index in `wanted`, or 0. */
  readonly #matchOf: number[] = [];
  readonly #memory = new Arena({ chunkBytes: 4 << 20, keptBytes: KEPT_BYTES });
  readonly #matchOfPair = (caller: number, callee: number): number =>
    this.#matchOf[caller > 0 || callee === NO_NAME ? caller : callee]!;

  constructor(wanted: readonly string[], rules: PairRules) {
    this.#wanted = new Map(wanted.map((name, i) => [name, i + 1]));
    this.#rules = rules;
  }

  /** Returns a frame's number for the `codes` of {@link of}. It stays valid for all trees. */
  codeOf(frame: IdentifiedFrame): number {
    return this.#functions.codeOf(frame);
  }

  /**
   * Sets `matches[i]` to 1 plus the index of the wanted function that `nodes[i]` counts toward, or
   * to 0. The names of `stored` are indexes into its `codes`.
   */
  of(
    stored: Pick<CallNodes, "parent" | "name"> & { codes: Uint32Array },
    nodes: Uint32Array,
    matches: Uint8Array | Int32Array,
  ): void {
    const memory = this.#memory;
    const tree = this.#functions.treeOf(stored, stored.codes, { mergesSiblings: false, memory });
    this.#addNewNames(tree);
    const numbering = { pair: this.#matchOfPair, usesLeaves: this.#rules.usesLeaves, memory };
    const { pairOf } = numberPairs({ ...tree, self: [] }, this.#roles, numbering);
    lookUp(nodes, { nodeOf: tree.nodeOf, pairOf }, matches);
    memory.reset();
  }

  #addNewNames(tree: CallNodes): void {
    const first = this.#matchOf.length;
    const names = tree.names.slice(first);
    if (names.length === 0) return;
    const indexes = names.map((_, i) => first + i);
    originsByGuess(tree, indexes, this.#rules.guess).forEach(({ origin, parsed }, i) => {
      this.#roles.add(names[i]!, origin, parsed);
      this.#matchOf.push(this.#wanted.get(names[i]!) ?? 0);
    });
  }
}

function lookUp(
  nodes: Uint32Array,
  { nodeOf, pairOf }: Record<"nodeOf" | "pairOf", Uint32Array>,
  matches: Uint8Array | Int32Array,
): void {
  for (let i = 0, count = nodes.length; i < count; i++) matches[i] = pairOf[nodeOf[nodes[i]!]!]!;
}
