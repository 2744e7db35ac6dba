/**
 * The `copies` section lists the copies of a dataset, and the `picks` section has their content.
 */
import { heap, type Memory } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import type { RowColumns } from "@hearth/profile";
import type { DatasetMeta, Section, SectionKind } from "../block-meta.ts";
import { SectionReader, SectionWriter } from "../codec/section-bytes.ts";
import { sectionOf } from "../dataset-reader.ts";
import type { Picks } from "./picks.ts";

export interface Copy {
  readonly stacktraceCount: number;
  /** The `names` and `symbols` that the picks refer to. Several copies may have the same. */
  readonly symbols: readonly Section[];
  readonly types: readonly CopiedType[];
}

/** The picks of the rows `[firstRow, endRow)`, which have one profile type. */
export interface CopiedType {
  readonly firstRow: number;
  readonly endRow: number;
  /** The most that a pick stands for. It is infinite if a total is too large to share out. */
  readonly quantum: number;
  readonly entryCount: number;
  readonly picks: Section;
}

/**
 * Encodes a list of copies, whose offsets count from the start of `picks`. A copy without symbols
 * uses those of its dataset.
 */
export function encodeCopies(copies: readonly Copy[]): Uint8Array {
  const writer = new SectionWriter();
  const place = ({ offset, sizeBytes, rawSizeBytes, crc }: Section): void => {
    for (const number of [offset, sizeBytes, rawSizeBytes, crc]) writer.uint(number);
  };
  writer.uint(copies.length);
  for (const { stacktraceCount, symbols, types } of copies) {
    writer.uint(symbols.length > 0 ? stacktraceCount : 0);
    symbols.forEach(place);
    writer.uint(types.length);
    for (const { firstRow, endRow, quantum, entryCount, picks } of types) {
      for (const number of [endRow - firstRow, quantum < Infinity ? quantum : 0, entryCount])
        writer.integer(number);
      place(picks);
    }
  }
  return writer.written();
}

/**
 * Returns the copies of a dataset, the finest first, with offsets from the start of the block.
 *
 * @throws {DataLossError} if the section is damaged.
 */
export function decodeCopies(bytes: Uint8Array, dataset: DatasetMeta, block: string): Copy[] {
  const reader = new SectionReader(bytes, "copies");
  const whole = sectionOf(dataset, "picks", block);
  const place = (kind: SectionKind): Section => {
    const [offset, sizeBytes, rawSizeBytes, crc] = [
      reader.uint(),
      reader.uint(),
      reader.uint(),
      reader.uint(),
    ];
    if (offset + sizeBytes > whole.sizeBytes) throw damaged("a copy lies outside its section");
    const codec = sizeBytes < rawSizeBytes ? "zstd" : "none";
    return { kind, offset: whole.offset + offset, sizeBytes, rawSizeBytes, crc, codec };
  };
  const copies = Array.from({ length: reader.count() }, (): Copy => {
    const ownCount = reader.uint();
    const symbols = (["names", "symbols"] as const).map((kind) =>
      ownCount > 0 ? place(kind) : sectionOf(dataset, kind, block),
    );
    let row = 0;
    const types = Array.from({ length: reader.count() }, () => ({
      firstRow: row,
      endRow: (row += reader.uint()),
      quantum: reader.integer() || Infinity,
      entryCount: reader.uint(),
      picks: place("picks"),
    }));
    return { stacktraceCount: ownCount || dataset.stacktraceCount, symbols, types };
  });
  reader.end();
  return copies;
}

/** Stores how often each stack trace was picked, which is the same for `cpu` and `samples`. */
export function encodePicks(
  picks: Picks,
  { firstRow, endRow }: Pick<CopiedType, "firstRow" | "endRow">,
): Uint8Array {
  const { first, stack, weight, quantum, frameless } = picks;
  const writer = new SectionWriter();
  for (let row = firstRow; row < endRow; row++) {
    writer.uint(first[row + 1]! - first[row]!);
    writer.integer(frameless[row]!);
    for (let i = first[row]!, last = 0; i < first[row + 1]!; last = stack[i++]!) {
      const count = Math.round(weight[i]! / quantum[row]!);
      writer.uint(2 * (stack[i]! - last) + Number(count > 1));
      if (count > 1) writer.uint(count);
    }
  }
  return writer.written();
}

/**
 * Decodes the picks of `copy.types`, which may be only some of the types. Other rows get none.
 *
 * @param parts - the decompressed picks of each type.
 * @throws {DataLossError} if they are damaged, or don't fit the rows.
 */
export function decodePicks(
  parts: readonly Uint8Array[],
  copy: Copy,
  rows: RowColumns,
  memory: Memory = heap,
): Picks {
  const size = copy.types.reduce((sum, { entryCount }, i) => sum + Math.min(entryCount, parts[i]!.length), 0);
  const picks = {
    first: memory.uint32(rows.count + 1),
    stack: memory.uint32(size),
    weight: memory.float64(size),
    quantum: memory.float64(rows.count),
    frameless: memory.float64(rows.count),
  };
  for (const [i, { firstRow, endRow }] of copy.types.entries()) {
    if (endRow > rows.count) throw damaged("a copy has too many rows");
    const reader = new SectionReader(parts[i]!, "picks");
    for (let row = firstRow; row < endRow; row++)
      if (readRow(reader, picks, row, rows.total.low[row]!) >= copy.stacktraceCount)
        throw damaged("a pick refers to an unknown stack trace");
    reader.end();
    picks.first.fill(picks.first[endRow]!, endRow, (copy.types[i + 1]?.firstRow ?? rows.count) + 1);
  }
  return picks;
}

/** Returns the row's last stack trace, which is its largest. */
function readRow(reader: SectionReader, picks: Picks, row: number, total: number): number {
  const { first, stack, weight } = picks;
  const start = first[row]!;
  const end = (first[row + 1] = start + reader.count());
  const framed = total - (picks.frameless[row] = reader.integer());
  let last = 0;
  let count = 0;
  for (let i = start; i < end; i++) {
    const code = reader.uint();
    stack[i] = last += code >>> 1;
    count += weight[i] = code & 1 ? reader.uint() : 1;
  }
  if (end > stack.length || Math.sign(framed) !== Math.sign(count))
    throw damaged("picks do not fit the total of their row");
  const quantum = (picks.quantum[row] = count && framed / count);
  for (let i = start; i < end; i++) weight[i]! *= quantum;
  return last;
}

function damaged(problem: string): DataLossError {
  return new DataLossError(`block: ${problem}: section=picks`);
}
