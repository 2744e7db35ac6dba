import { compareLabels, type Labels } from "@hearth/labels";
import { EBPF } from "@hearth/labels/identity";
import type { ProfileColumns } from "@hearth/profile";
import { scaledLimit } from "@hearth/runtime";

import { type DatasetMeta, INDEXED_LABELS } from "./block-meta.ts";

/**
 * The limits that the metastore's index imposes on each dataset. They are far higher than any real
 * service needs. `length` is the maximum number of characters in a name or label value.
 */
const LIMITS = { labelSets: 4_096, labels: 256, length: 16_384 } as const;

/**
 * The limit on the combined length of a service's distinct label values within one segment. This is
 * enough for more than a thousand profile types.
 */
const MAX_SEGMENT_TEXT_LENGTH = 1 << 20;

/**
 * Estimates the memory that names take in one partition of the metastore's index. The metastore
 * counts a tenant's use this way, and distributors count the names that they are about to add.
 */
export const INDEX_BYTES = {
  service: (name: string): number => 512 + 2 * name.length,
  /** Each type of each service has a label set, with the type's ID and its parts. */
  profileType: (id: string): number => 900 + 4 * id.length,
  /** Each list of types that a dataset of the service has had is kept too. */
  typeList: (typeCount: number): number => 256 + 24 * typeCount,
} as const;

/**
 * Returns the index memory that a tenant may use by default, as estimated by {@link INDEX_BYTES}.
 */
export function defaultIndexQuotaBytes(): number {
  return scaledLimit(128 * 2 ** 20);
}

/**
 * Reduces the labels of each series to the {@link INDEXED_LABELS} and returns the distinct sets.
 * The result is stored in `DatasetMeta.labelSets`. The label `profiler="ebpf"` is kept too, so that
 * a query can tell from the metadata whether eBPF profiles may duplicate those of an SDK.
 */
export function indexedLabelSets({ series }: Pick<ProfileColumns, "series">): Labels[] {
  const sets = new Map<string, Labels>();
  // Many series share a profile type, which is their first label. This lets us skip the repeats.
  const latestOfType = new Map<string | undefined, Labels>();
  for (const { labels } of series) {
    const indexed = labels.filter(
      ({ name, value }) => INDEXED_LABELS.includes(name) || (name === EBPF.name && value === EBPF.value),
    );
    const latest = latestOfType.get(labels[0]?.value);
    if (latest !== undefined && compareLabels(latest, indexed) === 0) continue;
    latestOfType.set(labels[0]?.value, indexed);
    const sorted = indexed.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    sets.set(JSON.stringify(sorted), sorted);
  }
  return [...sets.values()];
}

/**
 * Checks whether a dataset's service name and labels may be stored in a segment.
 *
 * In addition to the checks in {@link namesProblem}, this limits the combined length of the label
 * values. That limit does not apply to compacted blocks, because they combine the labels of many
 * segments and we must not reject data that is already stored.
 *
 * @returns a description of the problem, or undefined if there is none.
 */
export function segmentNamesProblem(dataset: Pick<DatasetMeta, "service" | "labelSets">): string | undefined {
  const texts = new Set(dataset.labelSets.flatMap((labels) => labels.map(({ value }) => value)));
  let length = 0;
  for (const text of texts) length += text.length;
  if (length <= MAX_SEGMENT_TEXT_LENGTH) return namesProblem(dataset);
  return `the profile types of the service are too long in total: length=${length} limit=${MAX_SEGMENT_TEXT_LENGTH}`;
}

/**
 * Checks whether the metastore would accept a dataset's service name and labels. A single invalid
 * name makes the metastore reject the whole block, including the profiles of other services.
 *
 * @returns a description of the problem, or undefined if there is none.
 */
export function namesProblem({
  service,
  labelSets,
}: Pick<DatasetMeta, "service" | "labelSets">): string | undefined {
  if (service.length > LIMITS.length)
    return `the service name is too long: length=${service.length} limit=${LIMITS.length}`;
  if (labelSets.length > LIMITS.labelSets)
    return `a service has too many profile types at once: count=${labelSets.length} limit=${LIMITS.labelSets}`;
  for (const labels of labelSets) {
    if (labels.length > LIMITS.labels) return "a label set is too large";
    for (const { name, value } of labels) {
      if (name === "" || name.length > LIMITS.length) return "a label name is invalid";
      if (value.length > LIMITS.length)
        return `the label ${name} is too long: length=${value.length} limit=${LIMITS.length}`;
    }
  }
  return undefined;
}
