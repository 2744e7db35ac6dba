import { type ExactColumn, ExactSums } from "@hearth/columns";
import { type Symbols, withAncestors } from "@hearth/symbols";
import { GrowableSums } from "@hearth/tree";
import { CallTable, type CallTree, NO_ID, Subtrees } from "../../leaf/call-table.ts";
import { prorateSamples } from "../../leaf/select/prorate.ts";
import type { Reducer } from "../../leaf/sum/dataset-results.ts";
import type { SampleFilter } from "../../leaf/select/sample-filter.ts";
import { SampleSums, type NonZeroSums } from "../../leaf/sum/sample-sums.ts";
import type { Selection } from "../../leaf/selection.ts";

/** A call tree with the sums of the selected samples in one or more of a leaf's datasets. */
export interface PartialTree extends CallTree {
  readonly self: ExactColumn;
}

export interface PartialTreesOptions {
  readonly filter: SampleFilter;
  /**
   * The table of call tree nodes that the thread's small datasets share. Large ones have their own.
   */
  readonly shared: CallTable;
  /** Whether each partial tree has only one service. Otherwise, `onTree` gets an empty name. */
  readonly byService: boolean;
  /** How many sums of small datasets may wait to become partial trees. */
  readonly maxWaiting: number;
  /**
   * The trees of large datasets are merged up to this many nodes before they go to `onTree`. That
   * pays if `onTree` costs more per node than merging does. With 0, each goes there by itself.
   */
  readonly mergedNodes: number;
  readonly onTree: (partial: PartialTree, service: string) => void;
}

/**
 * Turns the datasets of a leaf (one backend's share of a query) into partial trees, so that the
 * tree of the whole leaf never has to be in memory. Small datasets are first added up by their node
 * numbers in the thread's shared table, which costs far less than matching their names. A large one
 * gets a tree of its own.
 */
export class PartialTrees implements Reducer<NonZeroSums | PartialTree> {
  readonly identity: unknown;
  readonly #options: PartialTreesOptions;
  readonly #sums = SampleSums.reused();
  readonly #subtrees = new Subtrees();
  readonly #waiting = new Map<string, NonZeroSums[]>();
  #waitingCount = 0;
  #merged: { readonly service: string; readonly table: CallTable; readonly self: GrowableSums } | undefined;

  constructor(options: PartialTreesOptions) {
    this.#options = options;
    this.identity = [options.shared.id, options.filter.selector];
  }

  read(page: Selection): void {
    this.#sums.addPage(prorateSamples(page), page.calls ?? page.stacks!, this.#options.filter);
  }

  finish({ calls, stacks }: Pick<Selection, "calls" | "stacks">): NonZeroSums | PartialTree {
    const sums = this.#sums.drain();
    if (!calls) return treeOfStacks(stacks!.table.view(), sums);
    return calls.isShared ? sums : this.#treeOf(calls.table.view(), sums);
  }

  add(dataset: Pick<Selection, "service">, result: NonZeroSums | PartialTree): number {
    const { maxWaiting, filter } = this.#options;
    filter.countMatched("frames" in result ? result.self : result);
    const service = this.#serviceOf(dataset);
    if ("frames" in result) {
      this.#addLarge(result, service);
      return result.parent.length;
    }
    if (!this.#waiting.has(service)) this.#waiting.set(service, []);
    this.#waiting.get(service)!.push(result);
    this.#waitingCount += result.numbers.length;
    if (this.#waitingCount > maxWaiting) this.#flushSmall();
    return result.numbers.length;
  }

  /** Turns all that is waiting into partial trees. It must be the last call. */
  flush(): void {
    this.#flushMerged();
    this.#flushSmall();
    this.#sums.release();
  }

  /** Returns the tree of a service's waiting small datasets, instead of handing it to `onTree`. */
  drainSmall(service: string): PartialTree | undefined {
    const { shared } = this.#options;
    const all = this.#waiting.get(service);
    if (!all) return undefined;
    this.#waiting.delete(service);
    this.#sums.reserve(shared.count);
    for (const sums of all) this.#sums.addSums(sums);
    return this.#treeOf(shared.view(), this.#sums.drain());
  }

  #serviceOf({ service }: Pick<Selection, "service">): string {
    return this.#options.byService ? service : "";
  }

  #addLarge(partial: PartialTree, service: string): void {
    const { mergedNodes, onTree } = this.#options;
    const { length } = partial.parent;
    if (2 * length > mergedNodes) return onTree(partial, service);
    if (this.#merged?.service !== service || this.#merged.table.count + length > mergedNodes)
      this.#flushMerged();
    this.#merged ??= { service, table: new CallTable(NO_ID, length), self: new GrowableSums() };
    const { table, self } = this.#merged;
    const nodeOf = table.mergeTree(partial);
    const { low, high } = partial.self;
    // Most nodes have no value of their own, and looking up their sums would miss the caches.
    for (let node = 1; node < length; node++)
      if (low[node] !== 0 || high) self.addFrom(nodeOf[node]!, partial.self, node);
  }

  #flushMerged(): void {
    if (!this.#merged) return;
    const { service, table, self } = this.#merged;
    this.#merged = undefined;
    this.#options.onTree({ ...table.view(), self: self.view(table.count) }, service);
  }

  #flushSmall(): void {
    for (const service of this.#waiting.keys()) this.#options.onTree(this.drainSmall(service)!, service);
    this.#waitingCount = 0;
  }

  #treeOf(whole: CallTree, sums: NonZeroSums): PartialTree {
    const { nodeOf, ...tree } = this.#subtrees.of(whole, sums.numbers);
    return { ...tree, self: sumsByNode(sums, nodeOf, tree.parent.length) };
  }
}

/** Builds the call tree of only those stack traces that have a sum. */
function treeOfStacks(symbols: Symbols, sums: NonZeroSums): PartialTree {
  const { parent } = symbols.stacktraces;
  const table = new CallTable(NO_ID, Math.min(parent.length, 8 * sums.numbers.length + 1));
  const ofStack = table.merge(symbols, withAncestors(parent, sums.numbers));
  const nodeOf = new Uint32Array(sums.numbers.length);
  for (let i = 0; i < nodeOf.length; i++) nodeOf[i] = ofStack[sums.numbers[i]!]!;
  return { ...table.view(), self: sumsByNode(sums, nodeOf, table.count) };
}

/** Adds each value to its node. The root stays 0, because a sample without frames doesn't count. */
export function sumsByNode({ low, high }: ExactColumn, nodeOf: Uint32Array, count: number): ExactColumn {
  const sums = new ExactSums(count);
  for (let i = 0; i < nodeOf.length; i++)
    if (low[i] !== 0 || high) sums.add(nodeOf[i]!, low[i]!, high ? high[i]! : 0);
  sums.clear(0);
  return { low: sums.low, high: sums.high };
}
