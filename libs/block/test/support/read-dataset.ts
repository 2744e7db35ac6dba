import { ProfileMerger, type ProfileColumns } from "@hearth/profile";
import { Arena, heap } from "@hearth/columns";
import { PageCollector } from "@hearth/testing";
import { OPTIONAL_SECTIONS } from "../../src/block-meta.ts";
import { decodeDataset } from "../../src/merge/source-reader.ts";
import {
  type DatasetMeta,
  decodeBatches,
  decodeBatchRows,
  fetchSections,
  isUnmerged,
  type RangeReader,
  readSamplePages,
  type SectionKind,
} from "../../src/index.ts";

const never = new AbortController().signal;

/**
 * Decodes all required sections of a dataset from a block in memory. The batches of an unmerged
 * dataset are merged.
 */
export async function readDataset(object: Uint8Array, dataset: DatasetMeta): Promise<ProfileColumns> {
  const kinds = dataset.sections.map(({ kind }) => kind).filter((kind) => !OPTIONAL_SECTIONS.includes(kind));
  const reader = {
    read: (offset: number, length: number) => Promise.resolve(object.subarray(offset, offset + length)),
  };
  const sections = await fetchSections(dataset, kinds, { reader, block: "b" }, never);
  if (isUnmerged(dataset)) decodeBatchRows(sections.get("rows")!, dataset);
  return isUnmerged(dataset)
    ? ProfileMerger.merge(decodeBatches(sections.get("batches")!, dataset))
    : await readPages(dataset, sections, reader);
}

async function readPages(
  meta: DatasetMeta,
  sections: ReadonlyMap<SectionKind, Uint8Array>,
  reader: RangeReader,
): Promise<ProfileColumns> {
  const { series, stored, symbols } = decodeDataset(meta, sections, heap);
  const stacktraceCount = symbols.stacktraces.parent.length;
  const source = {
    block: "b",
    meta,
    stored,
    stacktraceCount,
    reader,
    direct: reader,
    arena: new Arena({ chunkBytes: 4096 }),
  };
  const pages = new PageCollector();
  const all = stored.rows.series.map((_, row) => row);
  for await (const page of readSamplePages(source, all, never)) pages.add(page);
  return { series, symbols, ...pages.build(stored.rows) };
}
