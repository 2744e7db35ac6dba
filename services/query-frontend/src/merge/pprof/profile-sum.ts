import { ExactSums, clampTotal, type ExactColumn } from "@hearth/columns";
import { decodeProfileColumns, type ProfileColumns } from "@hearth/profile";
import { SymbolsBuilder, type Symbols } from "@hearth/symbols";

/** A merged profile, which holds one summed value per stack trace. */
export interface ProfileSum {
  readonly symbols: Symbols;
  /** The summed value of each stack trace. The value is 0 for a stack trace that has no samples. */
  readonly values: ExactColumn;
}

/**
 * Merges the profile columns reported by the backends, summing the values for each stack trace.
 *
 * Profile viewers compute the total of all values. If that total would overflow a signed 64-bit
 * integer, we clamp the values and set `isClamped` in the result.
 */
export function sumProfiles(encoded: readonly Uint8Array[]): ProfileSum & { readonly isClamped: boolean } {
  const { symbols, values } = sumColumns(encoded);
  const { column, isClamped } = clampTotal(values);
  return { symbols, values: column, isClamped };
}

function sumColumns(encoded: readonly Uint8Array[]): ProfileSum {
  const parts = encoded.map(decodeProfileColumns);
  const [first] = parts;
  // With only one report, there are no symbol tables to merge.
  if (first && parts.length === 1) return sumOfOne(first);
  const builder = new SymbolsBuilder();
  const maps = parts.map(({ symbols, samples }) => builder.merge(symbols, samples.stacktrace));
  const values = new ExactSums(builder.stacktraceCount);
  for (const [index, { samples }] of parts.entries()) {
    addSamples(values, samples, (stacktrace) => maps[index]![stacktrace]!);
  }
  return { symbols: builder.build(), values };
}

/** Returns the stack traces with a nonzero value, in ascending order and without the root. */
export function valuedStacktraces({ values }: ProfileSum): Uint32Array {
  const { low, high } = values;
  const valued = new Uint32Array(low.length);
  let count = 0;
  for (let stack = 1; stack < low.length; stack++) {
    if (low[stack] !== 0 || (high !== undefined && high[stack] !== 0)) valued[count++] = stack;
  }
  return valued.slice(0, count);
}

/**
 * Moves the values in `sum` to their new stack traces. Values that end up on the same stack trace
 * are added together.
 *
 * @param newIndexes - the new index for each stack trace returned by `valuedStacktraces(sum)`.
 */
export function movedValues(sum: ProfileSum, newIndexes: Uint32Array, count: number): ExactSums {
  const moved = new ExactSums(count);
  for (const [index, stacktrace] of valuedStacktraces(sum).entries()) {
    moved.add(newIndexes[index]!, sum.values.low[stacktrace]!, sum.values.high?.[stacktrace]);
  }
  return moved;
}

function sumOfOne({ symbols, samples }: ProfileColumns): ProfileSum {
  const values = new ExactSums(symbols.stacktraces.parent.length);
  addSamples(values, samples, (stacktrace) => stacktrace);
  return { symbols, values };
}

function addSamples(
  values: ExactSums,
  samples: ProfileColumns["samples"],
  own: (stacktrace: number) => number,
): void {
  const { low, high } = samples.value;
  for (let i = 0; i < samples.count; i++) values.add(own(samples.stacktrace[i]!), low[i]!, high?.[i]);
}

/** Returns a copy of `column` with `values` appended. */
export function extended<C extends Uint8Array | Uint32Array | Int32Array>(
  column: C,
  values: ArrayLike<number>,
): C {
  const own = new (column.constructor as new (length: number) => C)(column.length + values.length);
  own.set(column);
  own.set(values, column.length);
  return own;
}
