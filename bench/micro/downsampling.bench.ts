import {
  BlockWriter,
  MemoryPartSink,
  mergeBlocks,
  DAILY,
  DOWNSAMPLED_KINDS,
  kindOfLevel,
  type BlockKind,
} from "@hearth/block";
import { readBlockMeta } from "@hearth/block/testing";
import { decodeProfileColumns, ProfileMerger } from "@hearth/profile";
import { bench, group } from "mitata";

import { Program } from "../support/program-segments.ts";

const HOURS = 6;
/** The length of time that one level 3 block covers. */
const BLOCK_SECONDS = 1_000;
/** The time between consecutive profiles from the same pod. */
const PROFILE_SECONDS = 10;
const PODS = 3;
const STACKS = 3_000;
const SAMPLES = 100;

const never = new AbortController().signal;

/**
 * Measures how long it takes to compact six hours of profiles from one service into a daily or
 * downsampled block. The benchmark builds each kind from level 3 blocks, and also builds the 1-hour
 * block from the 5-minute one.
 */
export async function register(): Promise<void> {
  const sources = blocksOfService();
  const [whole, fine, coarse] = [DAILY, DOWNSAMPLED_KINDS[0]!, DOWNSAMPLED_KINDS[1]!];
  const wholeBlocks = [await merged(sources, whole)];
  const fineBlocks = [await merged(sources, fine)];
  const coarseBlocks = [await merged(sources, coarse)];
  const of = `${sources.length} blocks of ${megabytes(sources)} MB, ${PODS} pods, ${2 * SAMPLES} samples every ${PROFILE_SECONDS} s`;
  group(`sum ${HOURS} hours, ${of}`, () => {
    bench(`into day, ${megabytes(wholeBlocks)} MB`, () => merged(sources, whole));
    bench(`into ${fine.name}, ${megabytes(fineBlocks)} MB`, () => merged(sources, fine));
    bench(`into ${coarse.name}, ${megabytes(coarseBlocks)} MB`, () => merged(sources, coarse));
    bench(`${fine.name} into ${coarse.name}`, () => merged(fineBlocks, coarse));
  });
}

async function merged(objects: readonly Uint8Array[], targetKind: BlockKind): Promise<Uint8Array> {
  const sources = objects.map((bytes) => ({
    meta: readBlockMeta(bytes),
    reader: { read: async (offset: number, length: number) => bytes.slice(offset, offset + length) },
  }));
  const input = { sources, openSink: () => new MemoryPartSink(), targetKind };
  const { outputs } = await mergeBlocks(input, never);
  return outputs[0]!.sink.build();
}

function blocksOfService(): Uint8Array[] {
  const intervalMs = Math.floor((PROFILE_SECONDS * 1000) / PODS);
  const program = new Program({ service: "service-0", seed: 1, stacks: STACKS, pods: PODS, intervalMs });
  const profiles = Math.round((BLOCK_SECONDS / PROFILE_SECONDS) * PODS);
  return Array.from({ length: Math.floor((HOURS * 3600) / BLOCK_SECONDS) }, (_, number) => {
    const merger = new ProfileMerger();
    for (let i = 0; i < profiles; i++) merger.add(decodeProfileColumns(program.profile(SAMPLES)));
    const sink = new MemoryPartSink();
    const identity = { tenant: "anonymous", shard: 1, kind: kindOfLevel(3), createdBy: "" };
    const writer = new BlockWriter(identity, sink);
    writer.addDataset("anonymous", program.service, merger.build());
    writer.finish(`01J2VJQPYDC160REPAD2VN${String(number).padStart(4, "0")}`);
    return sink.build();
  });
}

function megabytes(objects: readonly Uint8Array[]): string {
  return (objects.reduce((sum, { length }) => sum + length, 0) / 1e6).toFixed(1);
}
