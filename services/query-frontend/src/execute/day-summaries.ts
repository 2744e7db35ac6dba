import { VERSION_LABELS } from "@hearth/analysis/usage";
import { dayOf, INDEXED_LABELS, isDaySummary } from "@hearth/block";
import type { Dataset, SectionKind } from "@hearth/proto/hearth/block/v1";
import type { Stepwise } from "@hearth/runtime";

import { type Matcher, NOT_STRIPPED } from "../request/selectors.ts";
import { type PlannedBlock, sectionBytes } from "./planned-blocks.ts";

const WHOLE_LABELS: ReadonlySet<string | undefined> = new Set([
  ...INDEXED_LABELS,
  ...VERSION_LABELS,
  NOT_STRIPPED.name,
]);

/**
 * Tells whether the matchers probably select all series of a type in a day, or none. Any other
 * filter reads samples, and must be free to divide a day among backends.
 */
export function selectsWholeDays(matchers: readonly Matcher[]): boolean {
  return matchers.every(({ name }) => WHOLE_LABELS.has(name));
}

/**
 * Tells the planner to keep each summary of a day with its blocks, and counts its bytes instead of
 * theirs. Only the backend learns which datasets are covered, so we expect all in its time range.
 */
export function* withDaySummaries(
  blocks: readonly PlannedBlock[],
  sections: readonly SectionKind[],
): Stepwise<readonly PlannedBlock[]> {
  const days = Map.groupBy(
    blocks.filter(({ meta }) => isDaySummary(meta)).flatMap(datasetsOf),
    ({ key }) => key,
  );
  if (days.size === 0) return blocks;
  const planned: PlannedBlock[] = [];
  for (const block of blocks) {
    yield;
    const isWhole = isDaySummary(block.meta);
    let readBytes = 0;
    for (const { key, dataset } of datasetsOf(block)) {
      if (isWhole) readBytes += Number(dataset.sizeBytes);
      else if (!days.get(key)?.some((day) => contains(day.dataset, dataset)))
        readBytes += sectionBytes(dataset, sections);
    }
    planned.push({ ...block, readBytes, isWhole });
  }
  return planned;
}

function datasetsOf({ meta, shard, services }: PlannedBlock): { key: string; dataset: Dataset }[] {
  return meta.datasets.map((dataset, i) => ({
    key: `${dayOf(Number(dataset.minTimeMs))}/${shard}/${services[i]}`,
    dataset,
  }));
}

function contains(outer: Dataset, inner: Dataset): boolean {
  return outer.minTimeMs <= inner.minTimeMs && inner.maxTimeMs <= outer.maxTimeMs;
}
