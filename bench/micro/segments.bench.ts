import { setTimeout as sleep } from "node:timers/promises";
import { buildSegment, MemoryPartSink, mergeBlocks } from "@hearth/block";
import { buildMergedSegment, readBlockMeta } from "@hearth/block/testing";
import { Arena } from "@hearth/columns";
import { bench, group } from "mitata";

import type { LeafDeps } from "../../services/query-backend/src/execute-leaf.ts";
import type { LeafQuery } from "../../services/query-backend/src/leaf/leaf-request.ts";
import { Program, segmentId, segmentsOf, sourceOf } from "../support/program-segments.ts";
import { depsOf, readsOf, runQuery, SAMPLES, type StoredBlock } from "../support/summed-blocks.ts";
import { queryOf } from "../../services/query-backend/test/support/leaf-requests.ts";

const PROFILES = 120;
const TREE: LeafQuery = queryOf("tree");
/** About what a small request to S3 takes within its region. */
const LATENCY_MS = 30;
/**
 * The most segments that the frontend puts into one leaf. It runs the leaves of a query at once.
 */
const LEAF_SEGMENTS = 64;

const never = new AbortController().signal;

/** Compares segments that are logs with segments that have merged symbols. */
export async function register(): Promise<void> {
  const program = programOf(0);
  const batches = Array.from({ length: PROFILES }, () => program.profile(SAMPLES));
  for (const perSegment of [1, 4, 15]) {
    group(`${PROFILES} profiles of one service, ${perSegment} per segment`, () => {
      for (const kind of ["merged", "log"] as const) registerStages(batches, perSegment, kind);
    });
  }
  await registerSlowBucket();
}

function registerStages(batches: readonly Uint8Array[], perSegment: number, kind: "merged" | "log"): void {
  const buildOne = kind === "log" ? buildSegment : buildMergedSegment;
  const arena = new Arena();
  const build = (): Uint8Array[] =>
    Array.from({ length: PROFILES / perSegment }, (_, index) => {
      const own = batches.slice(index * perSegment, (index + 1) * perSegment);
      const datasets = [{ tenant: "anonymous", service: "service-0", batches: own }];
      return buildOne({ id: segmentId(index), shard: 1, createdBy: "", datasets }, arena).bytes;
    });
  const segments = build();
  const blocks = segments.map(blockOf);
  const sources = segments.map(sourceOf);
  bench(`${kind}: build`, build);
  bench(`${kind}: merge`, () => mergeBlocks({ sources, openSink: () => new MemoryPartSink() }, never));
  bench(`${kind}: flame graph`, () => runQuery(TREE, blocks, depsOf(blocks, 0)));
}

async function registerSlowBucket(): Promise<void> {
  const programs = [0, 1, 2, 3, 4].map(programOf);
  const blocks = segmentsOf({ programs, segments: LEAF_SEGMENTS, profiles: 1, samples: 200 }).map(blockOf);
  const { requests } = await readsOf(TREE, blocks);
  group(
    `flame graph of ${LEAF_SEGMENTS} segments with ${programs.length} services each, ${requests} requests`,
    () => {
      bench("from memory", () => runQuery(TREE, blocks, depsOf(blocks, 0)));
      bench(`${LATENCY_MS} ms per request`, () => runQuery(TREE, blocks, delayed(depsOf(blocks, 0))));
    },
  );
}

function delayed(deps: LeafDeps): LeafDeps {
  const openBlock: LeafDeps["openBlock"] = (block) => ({
    read: async (...range) => sleep(LATENCY_MS, await deps.openBlock(block).read(...range)),
  });
  return { ...deps, openBlock };
}

function programOf(seed: number): Program {
  return new Program({ service: `service-${seed}`, seed, stacks: 6000, pods: 4 });
}

function blockOf(bytes: Uint8Array): StoredBlock {
  return { meta: readBlockMeta(bytes), bytes };
}
