import { ProfileMerger, type ProfileColumns } from "@hearth/profile";
import { heap } from "@hearth/columns";
import { OPTIONAL_SECTIONS } from "../../src/block-meta.ts";
import { decodeDataset } from "../../src/decode-dataset.ts";
import {
  callTreeOf,
  type DatasetCallTree,
  type DatasetMeta,
  decodeLogRows,
  decodeNames,
  decodeTree,
  fetchSections,
  isLog,
} from "../../src/index.ts";

const never = new AbortController().signal;

/**
 * Decodes all required sections of a dataset from a block in memory. The batches of a log are
 * merged, and the tree is built if the dataset stores none.
 */
export async function readDataset(
  object: Uint8Array,
  dataset: DatasetMeta,
): Promise<ProfileColumns & { tree: DatasetCallTree }> {
  const kinds = dataset.sections.map(({ kind }) => kind).filter((kind) => !OPTIONAL_SECTIONS.includes(kind));
  const reader = {
    read: (offset: number, length: number) => Promise.resolve(object.subarray(offset, offset + length)),
  };
  const sections = await fetchSections(dataset, kinds, { reader, block: "b" }, never);
  const parts = decodeDataset(dataset, sections, heap);
  if (isLog(dataset)) decodeLogRows(sections.get("rows")!, dataset);
  const columns = isLog(dataset) ? ProfileMerger.merge(parts) : parts[0]!;
  const stored = sections.get("tree");
  const tree = stored ? decodeTree(stored, decodeNames(sections.get("names")!)) : callTreeOf(columns.symbols);
  return { ...columns, tree };
}
