import { DataLossError } from "@hearth/errors";
import { checkLabelListSize, labelListEntrySize, MAX_LABEL_LIST_SIZE } from "@hearth/labels";
import type { Report } from "@hearth/proto/hearth/query/v1";
import { type Clock, ByteCache, scaledLimit, TimeSlicer } from "@hearth/runtime";

import type { PlannedBlock } from "../plan/planned-blocks.ts";
import type { Matcher } from "../request/selectors.ts";

/*
 * The labels of the matching series in a block depend only on the matchers, the label name, the
 * datasets of the block and the deletions that touch it. The time range only selects the blocks. So
 * the labels of each block can be cached, and a repeated query, such as that of a dashboard, reads
 * only new blocks. The cache is bounded; anything evicted is read again.
 */

const CACHE_BYTES = 32 * 2 ** 20;
/** The memory for the strings of one query. A query with more is not cached. */
const MAX_STRINGS_BYTES = 2 * 2 ** 20;
/** The memory for one query's lists of the strings in each block. */
const BLOCK_LISTS_BYTES = 512 * 2 ** 10;
/** The most strings that one backend report may add. Interning more would block the main thread. */
const MAX_STRINGS = 8192;

export type LabelQuery =
  | { readonly case: "labelNames"; readonly value: Record<string, never> }
  | { readonly case: "labelValues"; readonly value: { readonly name: string } };

/** Returns a report's label names or values if they are too many to cache, or else undefined. */
export function uncacheableLabels({ report }: Report): string[] | undefined {
  if (report.case !== "labelNames" && report.case !== "labelValues") return undefined;
  const strings = report.case === "labelNames" ? report.value.names : report.value.values;
  return strings.length > MAX_STRINGS ? strings : undefined;
}

/** Caches the results of label queries separately for each block. */
export class LabelCache {
  readonly #queries = new ByteCache<CachedLabels>(scaledLimit(CACHE_BYTES));

  get(query: LabelQuery, matchers: readonly Matcher[]): CachedLabels {
    const name = query.case === "labelValues" ? [query.value.name] : [];
    const key = JSON.stringify([name, ...matchers.map(({ name, value, type }) => [name, value, type])]);
    const known = this.#queries.get(key);
    if (known && known.stringCount <= MAX_STRINGS) return known;
    const labels: CachedLabels = new CachedLabels((stringsBytes) => {
      const sizeBytes = stringsBytes > MAX_STRINGS_BYTES ? Infinity : stringsBytes + BLOCK_LISTS_BYTES;
      this.#queries.set(key, labels, sizeBytes);
    });
    return labels;
  }
}

/** The label names or values of one block, as indexes into the strings of `CachedLabels`. */
type BlockLabels = Uint32Array;

/** The cached per-block results for a single label query. */
class CachedLabels {
  readonly #strings: string[] = [];
  readonly #numbers = new Map<string, number>();
  readonly #byBlock = new ByteCache<BlockLabels>(BLOCK_LISTS_BYTES);
  readonly #onAdded: (stringsBytes: number) => void;
  #stringsBytes = 0;

  /** @param onAdded - is called with the entry's size whenever it has grown. */
  constructor(onAdded: (stringsBytes: number) => void) {
    this.#onAdded = onAdded;
  }

  get stringCount(): number {
    return this.#strings.length;
  }

  /**
   * Looks up `blocks` in the cache. Returns the labels for the cache hits as `known`, and the
   * blocks that still have to be read as `unknown`.
   */
  lookUp(blocks: readonly PlannedBlock[]): { known: BlockLabels[]; unknown: PlannedBlock[] } {
    const known: BlockLabels[] = [];
    const unknown: PlannedBlock[] = [];
    for (const block of blocks) {
      const labels = this.#byBlock.get(block.datasetsKey);
      if (labels) known.push(labels);
      else unknown.push(block);
    }
    return { known, unknown };
  }

  /**
   * Caches the labels that a backend reported for each block. If the report has no per-block
   * breakdown, nothing is cached.
   *
   * @param incomplete - the indexes of blocks that could not be read completely. Their labels are
   *   not cached.
   * @returns all the labels in the report.
   * @throws {DataLossError} if the report does not match `blocks`.
   */
  add(
    blocks: readonly PlannedBlock[],
    { report }: Report,
    incomplete: ReadonlySet<number> = new Set(),
  ): BlockLabels {
    const { strings, byBlock } = contentOf(report);
    const numbers = Uint32Array.from(strings, (string) => this.#numberOf(string));
    this.#onAdded(this.#stringsBytes);
    if (byBlock.length === 0) return numbers;
    // For each block, `byBlock` has a count, followed by that many indexes into `strings`.
    let at = 0;
    for (const [position, { datasetsKey }] of blocks.entries()) {
      const count = byBlock[at] ?? 0;
      const indexes = byBlock.slice(at + 1, (at += 1 + count));
      const labels = Uint32Array.from(indexes, (index) => numbers[index] ?? NO_NUMBER);
      if (labels.length < count || labels.includes(NO_NUMBER)) throw mismatchedBlocks();
      if (!incomplete.has(position)) this.#byBlock.set(datasetsKey, labels, ARRAY_BYTES + labels.byteLength);
    }
    if (at !== byBlock.length) throw mismatchedBlocks();
    return numbers;
  }

  /** Returns the distinct strings of the cached (`known`) and newly read (`fresh`) labels. */
  union(known: readonly BlockLabels[], fresh: readonly BlockLabels[]): string[] {
    const isIn = new Uint8Array(this.#strings.length);
    for (const lists of [known, fresh]) {
      for (const labels of lists) for (const number of labels) isIn[number] = 1;
    }
    return this.#strings.filter((_, number) => isIn[number] === 1);
  }

  #numberOf(string: string): number {
    let number = this.#numbers.get(string);
    if (number === undefined) {
      this.#numbers.set(string, (number = this.#strings.push(string) - 1));
      this.#stringsBytes += STRING_BYTES + 2 * string.length;
    }
    return number;
  }
}

const NO_NUMBER = 0xffffffff;
/** The memory of a typed array and of a cached string, each without its content. */
const ARRAY_BYTES = 150;
const STRING_BYTES = 64;

function contentOf(report: Report["report"]): { strings: readonly string[]; byBlock: readonly number[] } {
  switch (report.case) {
    case "labelNames":
      return { strings: report.value.names, byBlock: report.value.byBlock };
    case "labelValues":
      return { strings: report.value.values, byBlock: report.value.byBlock };
    default:
      throw new DataLossError(`unexpected report from a query backend: expected=labels case=${report.case}`);
  }
}

function mismatchedBlocks(): DataLossError {
  return new DataLossError(
    "unexpected report from a query backend: its labels do not match the requested blocks",
  );
}

/**
 * Concatenates lists of label names or values. The merge step removes duplicates later, so we only
 * remove them here if the result would otherwise exceed the size limit.
 *
 * @throws {InvalidArgumentError} if the result exceeds the size limit even without duplicates.
 */
export async function joinLabelLists(lists: readonly (readonly string[])[], clock: Clock): Promise<string[]> {
  if (fitsWithDuplicates(lists)) return lists.flat();
  const slicer = new TimeSlicer(clock);
  const distinct = new Set<string>();
  let size = 0;
  for (const list of lists) {
    await slicer.yieldIfDue();
    for (const text of list) {
      if (distinct.has(text)) continue;
      checkLabelListSize((size += labelListEntrySize(text)));
      distinct.add(text);
    }
  }
  return [...distinct];
}

function fitsWithDuplicates(lists: readonly (readonly string[])[]): boolean {
  let size = 0;
  return lists.every((list) =>
    list.every((text) => (size += labelListEntrySize(text)) <= MAX_LABEL_LIST_SIZE),
  );
}
