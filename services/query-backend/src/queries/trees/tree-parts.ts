import { type ExactColumn, ExactSums } from "@hearth/columns";
import type { CallTable, CallTree } from "../../leaf/call-table.ts";
import type { Reducer } from "../../leaf/dataset-results.ts";
import type { SampleFilter } from "../../leaf/sample-filter.ts";
import { SampleSums, type TakenSums } from "../../leaf/sample-sums.ts";
import type { Selection, SummarySelection } from "../../leaf/selection.ts";
import { Subtrees } from "../../leaf/subtrees.ts";

/** The selected samples of some datasets. See `SketchPart` for the values. */
export interface TreePart extends CallTree {
  readonly self: ExactColumn;
  readonly hidden?: ExactColumn | undefined;
}

export interface TreePartsOptions {
  readonly filter: SampleFilter;
  readonly shared: CallTable;
  /** Whether each part has only one service. Otherwise, `take` gets an empty name. */
  readonly byService: boolean;
  /** How many sums of small datasets may wait to become parts. */
  readonly maxWaiting: number;
  readonly take: (part: TreePart, service: string) => void;
}

/**
 * Turns the datasets of a leaf into parts. Small datasets are added up in the shared table first,
 * which costs far less than matching their names. A large one is a part of its own.
 */
export class TreeParts implements Reducer<TakenSums | TreePart> {
  readonly identity: unknown;
  readonly #options: TreePartsOptions;
  readonly #sums = new SampleSums();
  readonly #subtrees = new Subtrees();
  readonly #waiting = new Map<string, TakenSums[]>();
  #waitingCount = 0;

  constructor(options: TreePartsOptions) {
    this.#options = options;
    this.identity = [options.shared.id, options.filter.selector];
  }

  read(page: Selection): void {
    this.#sums.addPage(page, page.calls!, this.#options.filter);
  }

  take({ calls }: Pick<Selection, "calls">): TakenSums | TreePart {
    const sums = this.#sums.take();
    return calls!.isShared ? sums : this.#partOf(calls!.table.view(), sums);
  }

  add(dataset: Pick<Selection, "service">, result: TakenSums | TreePart): number {
    const { byService, maxWaiting, take } = this.#options;
    const service = byService ? dataset.service : "";
    if ("frames" in result) {
      take(result, service);
      return result.parent.length;
    }
    if (!this.#waiting.has(service)) this.#waiting.set(service, []);
    this.#waiting.get(service)!.push(result);
    this.#waitingCount += result.numbers.length;
    if (this.#waitingCount > maxWaiting) this.flush();
    return result.numbers.length;
  }

  addSummary(summary: SummarySelection): number {
    const { calls, self, hidden } = summary;
    const kept = this.#options.filter.stacks(summary);
    const { table, numberOf } = calls;
    if (calls.isShared && !kept) return this.add(summary, { numbers: numberOf, ...self });
    if (kept) {
      this.#sums.reserve(table.count);
      this.#sums.addTaken({ numbers: numberOf, ...self }, kept);
      return this.add(summary, this.take(summary));
    }
    const byNode = (column: ExactColumn): ExactColumn => sumsByNode(column, numberOf, table.count);
    return this.add(summary, { ...table.view(), self: byNode(self), hidden: hidden && byNode(hidden) });
  }

  /** Turns the waiting sums into parts. Call this after the last dataset. */
  flush(): void {
    const { shared, take } = this.#options;
    for (const [service, all] of this.#waiting) {
      this.#sums.reserve(shared.count);
      for (const sums of all) this.#sums.addTaken(sums);
      take(this.#partOf(shared.view(), this.#sums.take()), service);
    }
    this.#waiting.clear();
    this.#waitingCount = 0;
  }

  #partOf(whole: CallTree, sums: TakenSums): TreePart {
    const { nodeOf, ...tree } = this.#subtrees.of(whole, sums.numbers);
    return { ...tree, self: sumsByNode(sums, nodeOf, tree.parent.length) };
  }
}

/** Like {@link movedSums}, but the root stays 0, because a sample without frames doesn't count. */
export function sumsByNode(values: ExactColumn, nodeOf: Uint32Array, count: number): ExactColumn {
  const sums = movedSums(values, nodeOf, count);
  sums.clear(0);
  return { low: sums.low, high: sums.high };
}

/** Adds each value to its node. */
export function movedSums({ low, high }: ExactColumn, nodeOf: Uint32Array, count: number): ExactSums {
  const sums = new ExactSums(count);
  for (let i = 0; i < nodeOf.length; i++) sums.add(nodeOf[i]!, low[i]!, high ? high[i]! : 0);
  return sums;
}
