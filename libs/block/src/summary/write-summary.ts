import { hash } from "node:crypto";
import { crc32 } from "node:zlib";
import { type ExactColumn, ExactSums, heap, type Memory } from "@hearth/columns";
import { PrefixTree, type StringInterner, type Symbols } from "@hearth/symbols";
import { arrangeSymbols } from "../arrange-symbols.ts";
import { SectionWriter } from "../codec/section-bytes.ts";
import { compressSection } from "../codec/section-codec.ts";
import { functionNames, hasUnnamedFrames } from "../function-names.ts";
import { encodeSymbols } from "../sections/symbols-section.ts";
import type { TypeSum } from "../type-sums.ts";
import { FrameTable } from "./frame-table.ts";
import { encodeSummaryHead, type SummaryHead, type SummaryPage } from "./summary-head.ts";
import { encodeTreePages, type TreePage } from "./tree-pages.ts";

/** This is twice the default number of nodes in a flame graph. */
const FIRST_PAGE_NODES = 16_384;

/** The summaries of a dataset, before they are encoded. */
export interface SummedTrees {
  readonly frames: FrameTable;
  readonly types: Iterable<SummedTree>;
}

export interface SummedTree extends Pick<TypeSum, "profileType" | "rowCount"> {
  readonly tree: PrefixTree;
  /** The value of each node. Encoding overwrites it. */
  readonly self: ExactColumn;
}

export interface SummaryOptions extends Pick<SummaryHead, "ends" | "covers"> {
  /** The content of the dataset's `names` section. Missing names are added to it. */
  readonly names: StringInterner;
  readonly firstPageNodes?: number | undefined;
}

/** Turns sums by stack trace into trees by function. Each type is valid until the next is taken. */
export function sumByFunction(symbols: Symbols, sums: readonly TypeSum[], memory: Memory): SummedTrees {
  const frames = new FrameTable(memory);
  const tree = new PrefixTree(symbols.stacktraces.parent.length, memory);
  const nodeOf = frames.addStacks(symbols, tree);
  const self = new ExactSums(tree.count, memory);
  function* types(): Generator<SummedTree> {
    for (const type of sums) {
      const { low, high } = type.byStacktrace();
      self.low.fill(0);
      self.high?.fill(0);
      for (let i = 0; i < nodeOf.length; i++) self.add(nodeOf[i]!, low[i]!, high?.[i]);
      yield { profileType: type.profileType, rowCount: type.rowCount, tree, self };
    }
  }
  return { frames, types: types() };
}

/** Encodes the sections `summary`, which is the `head`, and `sums`, which is already compressed. */
export function encodeSummary(
  trees: SummedTrees,
  { names, ends, covers, firstPageNodes = FIRST_PAGE_NODES }: SummaryOptions,
  memory: Memory = heap,
): { head: Uint8Array; sums: Uint8Array } {
  const sums = new SectionWriter();
  const store = ({ raw, nodeCount }: TreePage): SummaryPage => {
    const { bytes, codec } = compressSection(raw, "normal");
    const offset = sums.length;
    sums.bytes(bytes);
    return { offset, sizeBytes: bytes.length, rawSizeBytes: raw.length, crc: crc32(bytes), codec, nodeCount };
  };
  const own = trees.frames.view();
  const { nameOf } = functionNames(own, memory, names);
  const symbols = arrangeSymbols(own, { names: names.view(), nameOf }, memory);
  const stacktraces = { parent: new Uint32Array(1), location: new Uint32Array(1) };
  const frames = store({
    raw: encodeSymbols({ ...symbols, stacktraces }, names.count, memory),
    nodeCount: 0,
  });
  const layout = { locationOf: symbols.stacktraces.location, firstPageNodes };
  const written = new Map<string, { tree: PrefixTree; pages: SummaryPage[] }>();
  const types = Array.from(trees.types, ({ profileType, rowCount, tree, self }) => {
    const unit = self.high ? 1 : divideByUnit(self.low.subarray(0, tree.count));
    const digest = [self.low, self.high]
      .map((part) => part && hash("sha256", part.subarray(0, tree.count)))
      .join();
    if (written.get(digest)?.tree !== tree)
      written.set(digest, { tree, pages: Array.from(encodeTreePages(tree, self, layout), store) });
    return { profileType, rowCount, unit, pages: written.get(digest)!.pages };
  });
  const head = encodeSummaryHead({ types, frames, hasUnnamedFrames: hasUnnamedFrames(own), ends, covers });
  return { head, sums: sums.written() };
}

/**
 * Divides the values by their greatest common divisor, and returns it. That turns CPU time into
 * numbers of samples, which are smaller and often stored anyway.
 */
function divideByUnit(values: Float64Array): number {
  let unit = 0;
  for (let i = 0; i < values.length && unit !== 1; i++) {
    // A division is much faster than a remainder, and cannot round to a whole number below 2^52.
    if (Number.isInteger(values[i]! / unit)) continue;
    for (let rest = values[i]!; rest !== 0;) [unit, rest] = [rest, unit % rest];
  }
  if (unit > 1) for (let i = 0; i < values.length; i++) values[i]! /= unit;
  return Math.max(1, unit);
}
