import { ExactSums } from "@hearth/exact-integers";
import { PairInterner, SymbolsBuilder } from "@hearth/symbols";

import { type ProfileSum, valuedStacktraces } from "./profile-sum.ts";

/** How to prepare a profile for Go's profile-guided optimization. */
export interface GoPgo {
  /**
   * How many locations to keep in each stack, counting from the leaf, or 0 to keep the whole stack.
   */
  readonly keepLocations: number;
  /**
   * Whether to ignore the line number in each stack's leaf function (the callee), so that samples
   * from different lines are merged.
   */
  readonly aggregateCallees: boolean;
}

/**
 * Applies the PGO options to a profile. Stacks that become identical as a result are merged and
 * their values summed.
 */
export function prepareForPgo(sum: ProfileSum, { keepLocations, aggregateCallees }: GoPgo): ProfileSum {
  const kept = keepLocations > 0 ? keepLeafMost(sum, keepLocations) : sum;
  return aggregateCallees ? joinCallees(kept) : kept;
}

function keepLeafMost({ symbols, values }: ProfileSum, count: number): ProfileSum {
  const { parent, location } = symbols.stacktraces;
  const stacks = new PairInterner();
  stacks.intern(0, 0);
  const leafFirst = new Uint32Array(count);
  const own = valuedStacktraces({ symbols, values }).map((stacktrace) => {
    let depth = 0;
    for (let stack = stacktrace; stack !== 0 && depth < count; stack = parent[stack]!) {
      leafFirst[depth++] = location[stack]!;
    }
    let kept = 0;
    while (depth > 0) kept = stacks.intern(kept, leafFirst[--depth]!);
    return kept;
  });
  const stacktraces = {
    parent: stacks.first.slice(0, stacks.count),
    location: stacks.second.slice(0, stacks.count),
  };
  return {
    symbols: { ...symbols, stacktraces },
    values: movedValues({ symbols, values }, own, stacks.count),
  };
}

/**
 * Clears the line number of every stack's leaf function, so that samples from different lines in
 * the same callee can be merged.
 */
function joinCallees(sum: ProfileSum): ProfileSum {
  const { symbols } = sum;
  const { locations, lines, stacktraces } = symbols;
  const line = lines.line.slice();
  const valued = valuedStacktraces(sum);
  for (const stacktrace of valued) {
    const leaf = stacktraces.location[stacktrace]!;
    const first = locations.firstLine[leaf]!;
    if (first < locations.firstLine[leaf + 1]!) line[first] = 0;
  }
  const builder = new SymbolsBuilder();
  const map = builder.merge({ ...symbols, lines: { ...lines, line } }, valued);
  const own = valued.map((stacktrace) => map[stacktrace]!);
  return { symbols: builder.build(), values: movedValues(sum, own, builder.stacktraceCount) };
}

/**
 * Moves the values in `sum` to their new stack traces. Values that end up on the same stack trace
 * are added together.
 *
 * @param own - the new index for each stack trace returned by `valuedStacktraces(sum)`.
 */
function movedValues(sum: ProfileSum, own: Uint32Array, count: number): ExactSums {
  const moved = new ExactSums(count);
  for (const [index, stacktrace] of valuedStacktraces(sum).entries()) {
    moved.add(own[index]!, sum.values.low[stacktrace]!, sum.values.high?.[stacktrace]);
  }
  return moved;
}
