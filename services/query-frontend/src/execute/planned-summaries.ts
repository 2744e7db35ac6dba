import { VERSION_LABELS } from "@hearth/labels/identity";
import { dayOf, INDEXED_LABELS, isDaySummary, SETTLED_LEVEL } from "@hearth/block";
import { type Dataset, SectionKind } from "@hearth/proto/hearth/block/v1";
import type { Stepwise } from "@hearth/runtime";

import { type Matcher, NOT_STRIPPED } from "../request/selectors.ts";
import type { QueryRange } from "../request/time-range.ts";
import { type PlannedBlock, sectionBytes } from "./planned-blocks.ts";

const WHOLE_LABELS: ReadonlySet<string | undefined> = new Set([
  ...INDEXED_LABELS,
  ...VERSION_LABELS,
  NOT_STRIPPED.name,
]);

/**
 * Tells whether the matchers probably select all series of a type in a dataset or a day, or none.
 * Any other filter reads samples, and must be free to divide a day among backends.
 */
export function selectsWholeTypes(matchers: readonly Matcher[]): boolean {
  return matchers.every(({ name }) => WHOLE_LABELS.has(name));
}

/** A summary is read together with these. */
const SHARED_SECTIONS = [SectionKind.SERIES, SectionKind.NAMES];

/**
 * Counts the bytes of summaries instead of those that they replace, and tells the planner to keep
 * each summary of a day with its blocks. Only the backend learns which datasets are covered, so we
 * expect all in its time range.
 */
export function* withSummaries(
  blocks: readonly PlannedBlock[],
  { range, sections }: { readonly range: QueryRange; readonly sections: readonly SectionKind[] },
): Stepwise<readonly PlannedBlock[]> {
  const whole = { minTimeMs: BigInt(range.startMs), maxTimeMs: BigInt(range.endMs) };
  const days = Map.groupBy(
    blocks.filter(({ meta }) => isDaySummary(meta)).flatMap(datasetsOf),
    ({ key }) => key,
  );
  const planned: PlannedBlock[] = [];
  for (const block of blocks) {
    yield;
    if (block.meta.level < SETTLED_LEVEL) {
      planned.push(block);
      continue;
    }
    const isWhole = isDaySummary(block.meta);
    let readBytes = 0;
    for (const { key, dataset } of datasetsOf(block)) {
      if (!isWhole && days.get(key)?.some((day) => contains(day.dataset, dataset))) continue;
      const ofSummary = dataset.optionalSections.reduce((sum, { sizeBytes }) => sum + Number(sizeBytes), 0);
      const isSummed = ofSummary > 0 && contains(whole, dataset);
      readBytes += isSummed
        ? ofSummary + sectionBytes(dataset, SHARED_SECTIONS)
        : sectionBytes(dataset, sections);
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

function contains(outer: Pick<Dataset, "minTimeMs" | "maxTimeMs">, inner: Dataset): boolean {
  return outer.minTimeMs <= inner.minTimeMs && inner.maxTimeMs <= outer.maxTimeMs;
}
