import { create } from "@bufbuild/protobuf";
import { SymbolizationUsageSchema, type SymbolizationUsage } from "@hearth/proto/hearth/query/v1";
import { joinIndexIds } from "@hearth/tenant-store/debug-files";

const MAX_INDEXES = 32;
const COUNTS = ["seconds", "limitErrors", "readErrors", "pages", "loadedPages"] as const;

/** Records which index of a debug file named the frames of `build`, which is `tenant/build ID`. */
export function noteIndex({ indexes }: SymbolizationUsage, build: string, indexId: string): void {
  if (build in indexes || Object.keys(indexes).length < MAX_INDEXES)
    indexes[build] = joinIndexIds(indexes[build], indexId);
}

/**
 * Adds up the symbolization work of the threads that shared a leaf (one backend's part of a query).
 * Returns undefined if none had any.
 */
export function joinSymbolizationUsage(
  parts: readonly (SymbolizationUsage | undefined)[],
): SymbolizationUsage | undefined {
  let sum: SymbolizationUsage | undefined;
  for (const part of parts.filter((each) => each !== undefined)) {
    sum ??= create(SymbolizationUsageSchema);
    for (const field of COUNTS) sum[field] += part[field];
    Object.assign(sum.unreadableIndexes, part.unreadableIndexes);
    for (const [build, indexId] of Object.entries(part.indexes)) noteIndex(sum, build, indexId);
  }
  return sum;
}
