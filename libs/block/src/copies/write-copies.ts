import { crc32 } from "node:zlib";
import { heap } from "@hearth/columns";
import { invariant } from "@hearth/errors";
import { labelValue } from "@hearth/labels";
import type { ProfileRows } from "@hearth/profile";
import { pickSymbols, type Symbols } from "@hearth/symbols";
import { PROFILE_TYPE_LABEL, type Section } from "../block-meta.ts";
import { SectionWriter } from "../codec/section-bytes.ts";
import { compressSection, type EncodedSection } from "../codec/section-codec.ts";
import { renumbered } from "../depth-first.ts";
import { encodeSymbolSections } from "../arrange-symbols.ts";
import { type CopiedType, type Copy, encodeCopies, encodePicks } from "./copies-section.ts";
import { type Picks, sumOf } from "./picks.ts";
import { thin } from "./thin.ts";

/** A copy, or its own symbols, must be at most this share of the next finer ones to be stored. */
const MAX_SHARE = 0.6;

/** Opening a copy costs about as much as reading this many entries, so none needs to be smaller. */
const FEW_ENTRIES = 256;

export interface CopyOptions {
  /** How many times as large each quantum is as the one before. */
  readonly ratio: number;
  /** Whether the dataset stores its samples and symbols. A rollup has only its copies. */
  readonly hasSamples: boolean;
}

type RowRange = Pick<CopiedType, "firstRow" | "endRow">;

/**
 * Makes ever coarser copies from the finest picks, and returns the sections `copies` and `picks`.
 * There are none if the rows have too few values for a copy to save much.
 *
 * @throws {InvariantError} if the picks of a row do not add up to its total.
 */
export function encodeCopySections(
  dataset: ProfileRows & { readonly symbols: Symbols },
  finest: Picks,
  { ratio, hasSamples }: CopyOptions,
): EncodedSection[] {
  const { rows } = dataset;
  const ranges = typeRanges(dataset);
  const type = new Uint32Array(rows.count);
  for (const [i, { firstRow, endRow }] of ranges.entries()) type.fill(i, firstRow, endRow);

  const content = new PicksSection();
  const copies: Copy[] = [];
  let [picks, symbols] = [finest, dataset.symbols];
  let places: Section[] | undefined = hasSamples ? [] : undefined;
  for (let finerCount = hasSamples ? rows.firstSample[rows.count]! : Infinity; ;) {
    if (picks.stack.length <= MAX_SHARE * finerCount) {
      finerCount = picks.stack.length;
      const used = pickSymbols(symbols, picks.stack);
      if (!places || stackCountOf(used.symbols) <= MAX_SHARE * stackCountOf(symbols)) {
        picks = withStacks(picks, renumbered(picks.stack, used.remap, heap));
        symbols = used.symbols;
        places = Array.from(encodeSymbolSections(symbols, heap), ({ raw }) => content.add(raw));
      }
      const types = ranges.map((range) => copiedType(picks, dataset, range, content));
      copies.push({ stacktraceCount: stackCountOf(symbols), symbols: places, types });
    }
    if (picks.stack.length <= Math.max(FEW_ENTRIES, 2 * rows.count)) break;
    const quanta = ranges.map((range) => ratio * meanQuantum(picks, range));
    picks = thin(picks, symbols, { timeMs: rows.timeMs, type }, quanta);
  }
  if (copies.length === 0) return [];
  return [
    { kind: "copies", raw: encodeCopies(copies), compression: "normal" },
    { kind: "picks", raw: content.writer.written(), compression: "own" },
  ];
}

function withStacks(picks: Picks, stack: Uint32Array): Picks {
  return { ...picks, stack };
}

/** Series are sorted by their profile type first, so the rows of a type follow each other. */
function typeRanges({ series, rows }: ProfileRows): RowRange[] {
  const types = series.map(({ labels }) => labelValue(labels, PROFILE_TYPE_LABEL));
  const ranges: RowRange[] = [];
  for (let firstRow = 0, endRow = 1; endRow <= rows.count; endRow++) {
    if (endRow < rows.count && types[rows.series[endRow]!] === types[rows.series[firstRow]!]) continue;
    ranges.push({ firstRow, endRow });
    firstRow = endRow;
  }
  return ranges;
}

function copiedType(
  picks: Picks,
  { rows: { total } }: ProfileRows,
  range: RowRange,
  content: PicksSection,
): CopiedType {
  const { firstRow, endRow } = range;
  if (total.high?.subarray(firstRow, endRow).some(Boolean))
    return { ...range, quantum: Infinity, entryCount: 0, picks: content.add(new Uint8Array(1)) };
  let quantum = 1;
  for (let row = firstRow; row < endRow; row++) {
    const missing = total.low[row]! - picks.frameless[row]! - weightOf(picks, row);
    invariant(
      Math.abs(missing) <= 1e-9 * total.low[row]!,
      "block: picks do not add up to the total of their row",
    );
    quantum = Math.max(quantum, Math.ceil(picks.quantum[row]!));
  }
  const entryCount = picks.first[endRow]! - picks.first[firstRow]!;
  return { ...range, quantum, entryCount, picks: content.add(encodePicks(picks, range)) };
}

/** The mean is weighted by value, so that many tiny rows with one pick each don't lower it. */
function meanQuantum(picks: Picks, { firstRow, endRow }: RowRange): number {
  let [sum, total] = [0, 0];
  for (let row = firstRow; row < endRow; row++) {
    const weight = weightOf(picks, row);
    sum += weight * picks.quantum[row]!;
    total += weight;
  }
  return sum / total;
}

function weightOf({ first, weight }: Picks, row: number): number {
  return sumOf(weight.subarray(first[row], first[row + 1]));
}

function stackCountOf({ stacktraces }: Symbols): number {
  return stacktraces.parent.length;
}

class PicksSection {
  readonly writer = new SectionWriter();
  #latest: { readonly raw: Uint8Array; readonly place: Section } | undefined;

  /** Compresses and appends a chunk, unless it equals the one before. */
  add(raw: Uint8Array): Section {
    if (this.#latest && Buffer.compare(this.#latest.raw, raw) === 0) return this.#latest.place;
    const { bytes, codec } = compressSection(raw, "normal");
    const sizes = { offset: this.writer.length, sizeBytes: bytes.length, rawSizeBytes: raw.length };
    this.writer.bytes(bytes);
    this.#latest = { raw, place: { kind: "picks", ...sizes, crc: crc32(bytes), codec } };
    return this.#latest.place;
  }
}
