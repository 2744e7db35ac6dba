import { type BlockMeta, BlockWriter, MemoryPartSink, kindOfLevel } from "@hearth/block";
import { decodeProfileColumns, ProfileMerger } from "@hearth/profile";
import type { InvokeResponse } from "@hearth/proto/hearth/query/v1";
import { systemClock, TimeSlicer } from "@hearth/runtime";

import { executeLeaf, type LeafDeps } from "../../services/query-backend/src/execute-leaf.ts";
import type { LeafQuery } from "../../services/query-backend/src/leaf/leaf-request.ts";
import { KnownFaults } from "../../services/query-backend/src/leaf/fetch/known-faults.ts";
import { SectionCache } from "../../services/query-backend/src/leaf/fetch/section-cache.ts";
import { SharedTables } from "../../services/query-backend/src/leaf/stacks/shared-tables.ts";
import { Program } from "./program-segments.ts";
import { requestOf } from "../../services/query-backend/test/support/leaf-requests.ts";

export const SAMPLES = 540;
const STACKS = 6000;
const PODS = 4;
const TYPE = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";

const never = new AbortController().signal;

export interface StoredBlock {
  readonly meta: BlockMeta;
  readonly bytes: Uint8Array;
}

/**
 * Runs a query over the CPU profiles in all the given blocks, with no time filter. The query is
 * executed as a single leaf (one backend's share of a query).
 */
export async function runQuery(
  query: LeafQuery,
  blocks: readonly StoredBlock[],
  deps: LeafDeps,
): Promise<InvokeResponse> {
  const request = requestOf({
    tenants: ["anonymous"],
    matchers: [{ name: "__profile_type__", matches: (value) => value === TYPE }],
    queries: [query],
    blocks: blocks.map(({ meta }) => meta),
  });
  return executeLeaf(request, deps, never);
}

/**
 * Creates the dependencies that let `executeLeaf` read the given blocks from memory.
 *
 * @param cacheBytes - the size limit of the cache for decoded sections, or 0 to disable the cache.
 */
export function depsOf(blocks: readonly StoredBlock[], cacheBytes: number): LeafDeps {
  const objects = new Map(blocks.map(({ meta, bytes }) => [meta.id, bytes]));
  return {
    cache: new SectionCache(cacheBytes),
    faults: new KnownFaults(systemClock),
    tables: new SharedTables(),
    slicer: new TimeSlicer(systemClock),
    openBlock: ({ id }) => ({
      read: (offset, length) => Promise.resolve(objects.get(id)!.slice(offset, offset + length)),
    }),
  };
}

/**
 * Runs a query with the section cache disabled, and returns how many bytes it read and how many
 * read requests it made.
 */
export async function readsOf(
  query: LeafQuery,
  blocks: readonly StoredBlock[],
): Promise<{ readonly bytes: number; readonly requests: number }> {
  const deps = depsOf(blocks, 0);
  let requests = 0;
  const openBlock: LeafDeps["openBlock"] = (block) => {
    const object = deps.openBlock(block);
    return {
      read: (offset, length, signal) => {
        requests++;
        return object.read(offset, length, signal);
      },
    };
  };
  const { usage } = await runQuery(query, blocks, { ...deps, openBlock });
  return { bytes: Number(usage!.fetchedBytes), requests };
}

/**
 * Builds consecutive level 2 blocks. The blocks overlap slightly in time: the last
 * profile in each block is newer than the first profile in the next block.
 */
export function summedBlocks({ blocks, profiles }: { blocks: number; profiles: number }): StoredBlock[] {
  const program = new Program({ service: "service-0", seed: 1, stacks: STACKS, pods: PODS });
  const encoded = Array.from({ length: blocks * profiles }, () => program.profile(SAMPLES));
  for (let i = profiles; i < encoded.length; i += profiles)
    [encoded[i - 1], encoded[i]] = [encoded[i]!, encoded[i - 1]!];
  return Array.from({ length: blocks }, (_, number) => {
    const merger = new ProfileMerger();
    for (const each of encoded.slice(number * profiles, (number + 1) * profiles))
      merger.add(decodeProfileColumns(each));
    const sink = new MemoryPartSink();
    const identity = { tenant: "anonymous", shard: 1, kind: kindOfLevel(2), createdBy: "" };
    const writer = new BlockWriter(identity, sink);
    writer.addDataset("anonymous", program.service, merger.build());
    return { meta: writer.finish(`block-${number}`), bytes: sink.build() };
  });
}
