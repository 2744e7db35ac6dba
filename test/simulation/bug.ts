import type { SourceEdit } from "../../libs/raft-node/test/simulation/source-edit.ts";

/**
 * A bug that is deliberately introduced to prove that the simulation detects it. Each bug consists
 * of a few small edits, usually to production code.
 */
export interface PlantedBug {
  readonly name: string;
  readonly edits: readonly SourceEdit[];
}

export const COMPACTION = "services/metastore/src/compaction";
export const PLANNING = "services/metastore/src/planning";
export const LEADER = "services/metastore/src/leader";
export const DELETIONS = "services/metastore/src/deletions";
export const BLOCK_INDEX = "services/metastore/src/block-index";

export const bug = (name: string, file: string, find: string, replace: string): PlantedBug => ({
  name,
  edits: [{ file, find, replace }],
});
