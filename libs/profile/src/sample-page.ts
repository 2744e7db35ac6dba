import type { RowColumns, SampleColumns } from "./profile-columns.ts";

/** The samples of some of a dataset's rows. */
export interface SamplePage {
  /** All rows of the dataset. `firstSample` indexes `samples`, but only for the selected rows. */
  readonly rows: RowColumns;
  /** The rows whose samples are in this page, in ascending order. */
  readonly selected: Uint32Array;
  readonly samples: SampleColumns;
}

/** Orders two rows by time and profile ID. The result is 0 for rows of the same profile. */
export function compareProfiles({ timeMs, profileId }: RowColumns, a: number, b: number): number {
  let order = timeMs[a]! - timeMs[b]!;
  for (let i = 0; i < 16 && order === 0; i++) order = profileId[a * 16 + i]! - profileId[b * 16 + i]!;
  return order;
}
