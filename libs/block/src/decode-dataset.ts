import type { Memory } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import type { ProfileColumns } from "@hearth/profile";
import { labelsOf } from "@hearth/labels";
import { isLog, type DatasetMeta, type SectionKind } from "./block-meta.ts";
import { decodeLogBatches } from "./sections/log-sections.ts";
import { decodeProfiles } from "./sections/profiles-section.ts";
import { decodeSamples } from "./sections/samples-section.ts";
import { decodeSeriesSection } from "./sections/series-section.ts";
import { decodeSymbols } from "./sections/symbols-section.ts";
import { decodeNames } from "./sections/tree-section.ts";

/**
 * Returns the sections that {@link decodeDataset} needs. The call tree and the rollups are not
 * included, because they can be derived from these sections.
 */
export function datasetSections(dataset: DatasetMeta): readonly SectionKind[] {
  return isLog(dataset) ? ["batches"] : ["series", "profiles", "names", "samples", "symbols"];
}

/**
 * Decodes a whole dataset. A log has one part for each batch, and any other dataset has one part.
 *
 * @param sections - the decompressed {@link datasetSections}.
 * @param symbolMemory - the allocator for the symbols. It is not used for the other columns.
 * @throws {DataLossError} if a section is damaged or contradicts the metadata.
 */
export function decodeDataset(
  dataset: DatasetMeta,
  sections: ReadonlyMap<SectionKind, Uint8Array>,
  symbolMemory: Memory,
): ProfileColumns[] {
  if (isLog(dataset)) return decodeLogBatches(sections.get("batches")!, dataset);
  const index = decodeSeriesSection(sections.get("series")!);
  const names = decodeNames(sections.get("names")!, symbolMemory);
  const symbols = decodeSymbols(sections.get("symbols")!, names, symbolMemory);
  const counts = {
    series: index.count,
    samples: dataset.sampleCount,
    stacktraces: symbols.stacktraces.parent.length,
  };
  const stored = decodeProfiles(sections.get("profiles")!, counts);
  const { rows } = stored;
  if (rows.count !== dataset.profileCount) {
    throw new DataLossError(
      `block: wrong number of rows: actual=${rows.count} expected=${dataset.profileCount}`,
    );
  }
  const samples = decodeSamples(sections.get("samples")!, stored, counts);
  const series = Array.from({ length: index.count }, (_, i) => ({
    labels: labelsOf(index, i),
    fingerprint: index.fingerprints[i]!,
  }));
  return [{ series, rows, samples, symbols }];
}
