import type { SeriesIndex } from "@hearth/labels";
import { type RowColumns, type TypedRows, withFirstTimes } from "@hearth/profile";
import { PROFILE_TYPE_LABEL } from "./block-meta.ts";

/** Adds each series' profile type, which is needed to work out the time that each row covers. */
export function typedRows(dataset: {
  readonly index: SeriesIndex;
  readonly rows: RowColumns;
  readonly resolutionMs?: number | undefined;
}): TypedRows & Pick<SeriesIndex, "fingerprints"> {
  const { index, rows, resolutionMs } = dataset;
  const column = index.columns.find(({ name }) => name === PROFILE_TYPE_LABEL);
  const types: string[] = [];
  for (let series = 0; series < index.count; series++)
    types.push(column?.values[column.valueOf[series]! - 1] ?? "");
  return {
    rows: withFirstTimes({ rows, types, resolutionMs }),
    types,
    resolutionMs,
    fingerprints: index.fingerprints,
  };
}
