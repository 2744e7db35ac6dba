import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { readBlockMeta } from "@hearth/block/testing";
import { labelValue } from "@hearth/labels";
import { stringAt } from "@hearth/symbols";
import { readDataset } from "../../../libs/block/test/support/read-dataset.ts";

/**
 * The contents of all blocks in a bucket, including blocks that are not registered with the
 * metastore.
 */
export interface StoredData {
  /** The stored series as `tenant/service/pod`, sorted and deduplicated. */
  readonly series: readonly string[];
  /**
   * The functions found in the stored blocks, each formatted as `tenant/name`. The list is sorted
   * and has no duplicates.
   */
  readonly functions: readonly string[];
}

/** Reads every block in a filesystem bucket, skipping any that are removed during the scan. */
export async function storedData(folder: string): Promise<StoredData> {
  const files = await readdir(folder, { recursive: true });
  const series = new Set<string>();
  const functions = new Set<string>();
  for (const file of files.filter((name) => name.endsWith("block.bin"))) {
    const bytes = await readIfThere(join(folder, file));
    if (!bytes) continue;
    for (const dataset of readBlockMeta(bytes).datasets) {
      const { tenant, service } = dataset;
      const columns = await readDataset(bytes, dataset);
      for (const { labels } of columns.series)
        series.add(`${tenant}/${service}/${labelValue(labels, "pod")}`);
      const { symbols } = columns;
      for (const name of symbols.functions.name)
        functions.add(`${tenant}/${stringAt(symbols.strings, name)}`);
    }
  }
  return { series: [...series].sort(), functions: [...functions].sort() };
}

async function readIfThere(path: string): Promise<Uint8Array | undefined> {
  try {
    return await readFile(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}
