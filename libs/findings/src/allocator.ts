/*
 * The garbage collector is rarely to blame for its own work. If it is a cause of a finding, the
 * allocations of the two compared selections show which function produces the garbage.
 */
import { idPattern, KNOWN_TYPES, withEquivalents } from "@hearth/labels/known-types";

import type { Finding } from "./regressions/finding.ts";
import { inBackticks } from "./verdicts.ts";

/** Matches the IDs of the profile types that measure allocated bytes. */
export const ALLOCATION_TYPES = idPattern(withEquivalents(KNOWN_TYPES.alloc));

export function blamesCollector({ verdict, causes }: Finding): boolean {
  return verdict === "slower" && causes.some(({ isCollector }) => isCollector);
}

/** Adds the function that allocates more to a finding, if one stands out in `allocations`. */
export function withAllocator(finding: Finding, allocations: Finding): Finding {
  const [allocator] = allocations.causes;
  if (allocations.verdict !== "slower" || !allocator) return finding;
  const sentence =
    `${inBackticks(allocator.functionName)} allocates more, which adds about ` +
    `${Math.round(100 * allocator.change)}% to the bytes that the same work allocates.`;
  return { ...finding, allocator, summary: `${finding.summary} ${sentence}` };
}
