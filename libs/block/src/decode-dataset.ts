import type { Memory } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import { labelsOf } from "@hearth/labels";
import type { Series } from "@hearth/profile";
import type { Symbols } from "@hearth/symbols";
import type { DatasetMeta, SectionKind } from "./block-meta.ts";
import { decodeProfiles, type StoredRows } from "./sections/profiles-section.ts";
import { decodeSeriesSection } from "./sections/series-section.ts";
import { decodeSymbols } from "./sections/symbols-section.ts";
import { decodeNames } from "./sections/names-section.ts";

/** The sections that {@link decodeDataset} needs. */
export const DATASET_SECTIONS: readonly SectionKind[] = ["series", "profiles", "names", "symbols"];

/**
 * Decodes everything but the samples of a merged dataset, for which `isUnmerged` is false.
 *
 * @param sections - the decompressed {@link DATASET_SECTIONS}.
 * @param symbolMemory - the allocator for the symbols. It is not used for the other columns.
 * @throws {DataLossError} if a section is corrupt or contradicts the metadata.
 */
export function decodeDataset(
  dataset: DatasetMeta,
  sections: ReadonlyMap<SectionKind, Uint8Array>,
  symbolMemory: Memory,
): { series: Series[]; stored: StoredRows; symbols: Symbols } {
  const index = decodeSeriesSection(sections.get("series")!);
  const names = decodeNames(sections.get("names")!, symbolMemory);
  const symbols = decodeSymbols(sections.get("symbols")!, names, symbolMemory);
  const counts = { series: index.count, samples: dataset.sampleCount };
  const stored = decodeProfiles(sections.get("profiles")!, counts);
  const { rows } = stored;
  if (rows.count !== dataset.profileCount) {
    throw new DataLossError(
      `block: wrong number of rows: actual=${rows.count} expected=${dataset.profileCount}`,
    );
  }
  const series = Array.from({ length: index.count }, (_, i) => ({
    labels: labelsOf(index, i),
    fingerprint: index.fingerprints[i]!,
  }));
  return { series, stored, symbols };
}
