import type { SeriesIndex } from "@hearth/labels";
import { sameBytes } from "./select-rows.ts";

/** A function that decides whether to include a sample, or undefined to include all samples. */
export type SamplePredicate = ((sample: number) => boolean) | undefined;

/**
 * Returns a predicate that passes the samples with one of the given span or trace IDs.
 *
 * @param column - the ID of each sample, or undefined if the dataset has no such IDs.
 */
export function idPredicate(
  column: Uint8Array | undefined,
  ids: readonly Uint8Array[],
  size: number,
): SamplePredicate {
  if (ids.length === 0) return undefined;
  // Samples without an ID are stored with an all-zero ID. Drop all-zero IDs from the filter so that
  // it never matches those samples.
  const wanted = ids.filter((id) => id.some((byte) => byte !== 0));
  if (!column) return () => false;
  return (sample) => wanted.some((id) => sameBytes(id, 0, column, sample * size, size));
}

/**
 * Finds the series in which one of the labels `names` spells one of the `ids`.
 *
 * @returns a mask with a 1 for each such series, or undefined if no series has any of the labels.
 */
export function seriesWithIds(
  index: SeriesIndex,
  names: readonly string[],
  ids: readonly Uint8Array[],
): Uint8Array | undefined {
  const columns = index.columns.filter(({ name }) => names.includes(name));
  if (columns.length === 0 || ids.length === 0) return undefined;
  const wanted = new Set(ids.filter((id) => id.some(Boolean)).map((id) => Buffer.from(id).toString("hex")));
  const mask = new Uint8Array(index.count);
  for (const { values, valueOf } of columns) {
    const isWanted = [false, ...values.map((value) => wanted.has(value.replaceAll("-", "").toLowerCase()))];
    for (let series = 0; series < mask.length; series++) if (isWanted[valueOf[series]!]) mask[series] = 1;
  }
  return mask;
}
