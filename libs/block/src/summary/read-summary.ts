import type { ExactColumn } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import type { Symbols } from "@hearth/symbols";
import type { DatasetMeta, Section } from "../block-meta.ts";
import { openSection } from "../codec/section-codec.ts";
import { sectionOf, type StoredSection } from "../dataset-reader.ts";
import { decodeSymbols } from "../sections/symbols-section.ts";
import { decodeNames } from "../sections/names-section.ts";
import type { SummaryPage, SummedType } from "./summary-head.ts";
import { TreePageDecoder } from "./tree-pages.ts";

/** The exact sum of one profile type as a call tree by function, or the top of that tree. */
export interface Summary {
  /**
   * The stack traces are the nodes, and siblings differ. A location is either one function, with
   * only its name and file, or an address in a mapping. Not all locations need to be in use.
   */
  readonly symbols: Symbols;
  /** The value of each node without its children. Node 0 has that of stacks without frames. */
  readonly self: ExactColumn;
  /**
   * The totals of the nodes whose children were not read, which have 0 in `self`. Every other node
   * has all its children. Undefined if the whole tree was read.
   */
  readonly hidden: ExactColumn | undefined;
  readonly rowCount: number;
}

/** Returns the number of nodes in these first pages of a tree, including the root. */
export function nodeCountOf(pages: readonly SummaryPage[]): number {
  return pages.reduce((sum, { nodeCount }) => sum + nodeCount, 1);
}

/**
 * Returns the parts of a block that {@link decodeSummary} needs.
 *
 * @param pages - the page of frames, and then any number of a type's first pages.
 * @throws {DataLossError} if a page lies outside its section.
 */
export function summaryParts(dataset: DatasetMeta, pages: readonly SummaryPage[], block: string): Section[] {
  const { kind, offset, sizeBytes } = sectionOf(dataset, "sums", block);
  if (pages.some((page) => page.offset + page.sizeBytes > sizeBytes))
    throw new DataLossError(`block: a page lies outside its section: block=${block} section=${kind}`);
  const inBlock = pages.map((page) => ({ ...page, kind, offset: offset + page.offset }));
  return [sectionOf(dataset, "names", block), ...inBlock];
}

/**
 * Decodes the {@link summaryParts} of a type.
 *
 * @throws {DataLossError} if one of them is damaged.
 */
export function decodeSummary(parts: readonly StoredSection[], type: SummedType, block: string): Summary {
  const [names, frames, ...pages] = parts.map(({ section, stored }) => openSection(section, stored, block));
  const symbols = decodeSymbols(frames!, decodeNames(names!));
  const tree = new TreePageDecoder(
    type.pages.slice(0, pages.length),
    type.unit,
    symbols.locations.mapping.length,
  );
  for (const [i, raw] of pages.entries()) tree.add({ raw, nodeCount: type.pages[i]!.nodeCount });
  const { nodes, self, hidden } = tree;
  return { symbols: { ...symbols, stacktraces: nodes }, self, hidden, rowCount: type.rowCount };
}
