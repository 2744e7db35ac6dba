/*
 * Rust's `pprof_util` 0.8.0 sends file offsets, and 0.8.1 sends ELF addresses, in mappings that
 * look the same: neither has an address range. But their profiles come from jemalloc, which records
 * every stack from one place in a function called `prof_backtrace` or `prof_backtrace_impl`, so all
 * stacks have the same leaf. If the leaf's address lies in that function only when we read it as a
 * file offset, then all addresses are offsets.
 */
import { stringAt, type Symbols } from "@hearth/symbols";
import { addressOf } from "./addresses.ts";
import { Call, Row, type SymbolIndex } from "./format/index-page.ts";
import { lastAtMost } from "./table.ts";
import { offsetGaps } from "./translate-addresses.ts";

/**
 * Returns the mappings without a range whose addresses are file offsets, and not ELF addresses.
 *
 * @param indexes - the indexed debug files, keyed by position in `symbols.mappings`.
 */
export async function mappingsWithFileOffsets(
  symbols: Symbols,
  indexes: ReadonlyMap<number, SymbolIndex>,
): Promise<number[]> {
  const { limitLow, limitHigh } = symbols.mappings;
  const rangeless = new Map([...indexes].filter(([mapping]) => !limitLow[mapping] && !limitHigh[mapping]));
  if (rangeless.size === 0) return [];
  const withOffsets = new Set<SymbolIndex>();
  for (const [index, address] of commonLeaves(symbols, rangeless))
    if (address !== undefined && (await isOffsetOfBacktrace(index, address))) withOffsets.add(index);
  return [...rangeless].filter(([, index]) => withOffsets.has(index)).map(([mapping]) => mapping);
}

/** Returns the address at which the stacks end in each binary, or undefined if there are several. */
function commonLeaves(
  { stacktraces, locations }: Symbols,
  indexes: ReadonlyMap<number, SymbolIndex>,
): Map<SymbolIndex, number | undefined> {
  const isCaller = new Uint8Array(stacktraces.parent.length);
  for (const parent of stacktraces.parent) isCaller[parent] = 1;
  const leaves = new Map<SymbolIndex, number | undefined>();
  for (let node = 1; node < isCaller.length; node++) {
    const location = stacktraces.location[node]!;
    const index = isCaller[node] === 0 && indexes.get(locations.mapping[location]!);
    if (!index) continue;
    const address = addressOf(locations.addressLow[location]!, locations.addressHigh[location]!);
    leaves.set(index, leaves.has(index) && leaves.get(index) !== address ? undefined : address);
  }
  return leaves;
}

async function isOffsetOfBacktrace(index: SymbolIndex, address: number): Promise<boolean> {
  const [segment] = index.header.segments;
  if (segment === undefined || (await isInBacktrace(index, address))) return false;
  for (const gap of offsetGaps(segment)) if (await isInBacktrace(index, address + gap)) return true;
  return false;
}

async function isInBacktrace(index: SymbolIndex, address: number): Promise<boolean> {
  const offset = address - index.header.base;
  const page = lastAtMost(index.header.pageStarts, offset);
  if (page < 0) return false;
  const { strings, calls, rows } = await index.page(page);
  const row = Row.width * lastAtMost(rows, offset, rows.length / Row.width, Row.width);
  const name = calls[Call.width * (rows[row + Row.call] ?? 0) + Call.name]!;
  return stringAt(strings, name).includes("prof_backtrace");
}
