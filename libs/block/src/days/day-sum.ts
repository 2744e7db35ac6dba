import { ExactSums } from "@hearth/columns";
import { labelsOf, type SeriesIndex } from "@hearth/labels";
import type { Series } from "@hearth/profile";
import { PrefixTree } from "@hearth/symbols";
import type { DatasetMeta } from "../block-meta.ts";
import type { BlockWriter } from "../block-writer.ts";
import { FrameTable } from "../summary/frame-table.ts";
import { nodeCountOf, type Summary } from "../summary/read-summary.ts";
import type { SummedType } from "../summary/summary-head.ts";
import type { SummedTree } from "../summary/write-summary.ts";

/** A node takes this much in its tree and while it is encoded. Each of its sums comes on top. */
const NODE_BYTES = 32;
const SUM_BYTES = 8;
const SERIES_BYTES = 1024;

/** A dataset to add, with the profile types that are wanted of it. */
export interface Addend {
  readonly block: string;
  readonly meta: DatasetMeta;
  readonly types: readonly SummedType[];
}

interface TypeSum extends SummedTree {
  self: ExactSums;
  rowCount: number;
}

/** Adds up the summaries of several datasets of one service. */
export class DaySum {
  readonly #added: Addend[] = [];
  readonly #frames = new FrameTable();
  /** The types of one profile, such as `memory`, have nearly the same stacks, and share a tree. */
  readonly #trees = new Map<string, PrefixTree>();
  readonly #sums = new Map<string, TypeSum>();
  readonly #series = new Map<bigint, Series>();

  get datasetCount(): number {
    return this.#added.length;
  }

  /** Estimates the memory that the sum would take if all nodes and series of `next` were new. */
  bytesWith(next: Addend): number {
    let bytes = (this.#series.size + next.meta.seriesCount) * SERIES_BYTES;
    for (const tree of this.#trees.values()) bytes += tree.count * NODE_BYTES;
    for (const { tree } of this.#sums.values()) bytes += tree.count * SUM_BYTES;
    for (const types of Map.groupBy(next.types, profileNameOf).values()) {
      const nodeCount = types.reduce((max, { pages }) => Math.max(max, nodeCountOf(pages)), 0);
      bytes += nodeCount * (NODE_BYTES + types.length * SUM_BYTES);
    }
    return bytes;
  }

  /** @param read - reads the whole summary of a type. If it fails, this sum is no longer usable. */
  async add(addend: Addend, index: SeriesIndex, read: (type: SummedType) => Promise<Summary>): Promise<void> {
    let last: { tree: PrefixTree; offset: number; nodeOf: Uint32Array } | undefined;
    for (const type of addend.types) {
      const { symbols, self, rowCount } = await read(type);
      const sum = this.#sumOf(type);
      const { tree } = sum;
      const { offset } = type.pages[0]!;
      // Types that differ only in their unit have the same pages, and so the same nodes.
      if (last?.tree !== tree || last.offset !== offset)
        last = { tree, offset, nodeOf: this.#frames.addStacks(symbols, tree) };
      const { nodeOf } = last;
      const sums = fitted(sum);
      for (let i = 0; i < nodeOf.length; i++) sums.add(nodeOf[i]!, self.low[i]!, self.high?.[i]);
      sum.rowCount += rowCount;
    }
    for (const [i, fingerprint] of index.fingerprints.entries())
      if (!this.#series.has(fingerprint))
        this.#series.set(fingerprint, { fingerprint, labels: labelsOf(index, i) });
    this.#added.push(addend);
  }

  /** Writes the sum as one dataset. Nothing can be added afterwards. */
  writeTo(writer: BlockWriter): void {
    const metas = this.#added.map(({ meta }) => meta);
    const { tenant, service } = metas[0]!;
    const types = [...this.#sums.values()];
    types.forEach(fitted);
    writer.addDaySummary({
      tenant,
      service,
      minTimeMs: Math.min(...metas.map(({ minTimeMs }) => minTimeMs)),
      maxTimeMs: Math.max(...metas.map(({ maxTimeMs }) => maxTimeMs)),
      series: [...this.#series.values()],
      trees: { frames: this.#frames, types },
      covers: this.#added.map(({ block }) => block),
    });
  }

  #sumOf(type: SummedType): TypeSum {
    const { profileType } = type;
    let sum = this.#sums.get(profileType);
    if (!sum) {
      const tree = this.#trees.get(profileNameOf(type)) ?? new PrefixTree();
      this.#trees.set(profileNameOf(type), tree);
      this.#sums.set(profileType, (sum = { profileType, tree, self: new ExactSums(0), rowCount: 0 }));
    }
    return sum;
  }
}

function profileNameOf({ profileType }: SummedType): string {
  return profileType.split(":", 1)[0]!;
}

/** Makes room in a sum for all nodes of its tree, and returns its column. */
function fitted(sum: TypeSum): ExactSums {
  const { low, high } = sum.self;
  if (low.length >= sum.tree.count) return sum.self;
  sum.self = new ExactSums(sum.tree.parent.length);
  for (let i = 0; i < low.length; i++) sum.self.add(i, low[i]!, high?.[i]);
  return sum.self;
}
