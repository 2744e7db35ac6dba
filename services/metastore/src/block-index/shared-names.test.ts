import { describe, expect, it } from "@jest/globals";
import type { BlockMeta } from "@hearth/block";
import { atOnce } from "@hearth/runtime";
import { MetastoreState } from "../state/metastore-state.ts";
import { encodeState, StateDecoder } from "../state/snapshot-codec.ts";
import { fleetBlocks } from "../../test/support/fleet.ts";
import { hashOfState } from "../../test/support/hash-of-state.ts";

/** Two partitions, each with one block of each of two tenants. */
const BLOCKS = [...fleetBlocks({ services: 2, tenants: 2, days: 1, blocksPerDay: 2 })];

function stateOf(blocks: Iterable<BlockMeta>, removed: readonly BlockMeta[] = []): MetastoreState {
  const state = new MetastoreState();
  for (const block of blocks) state.index.add(block, block.maxTimeMs);
  for (const { id } of removed) state.index.remove(id);
  return state;
}

function restored(frames: Iterable<Uint8Array>): MetastoreState {
  const decoder = new StateDecoder();
  for (const frame of frames) decoder.add(frame);
  return decoder.finish();
}

const replicated = (state: MetastoreState) => [state.digest(), hashOfState(state.capture())];
const nameBytes = ({ index }: MetastoreState): number => index.names.sizeBytes;

describe("the names in the index", () => {
  it("take no more for a month than for a day, also after a restart", () => {
    const day = stateOf(fleetBlocks({ services: 10, days: 1, blocksPerDay: 4 }));
    const month = stateOf(fleetBlocks({ services: 10, days: 30, blocksPerDay: 4 }));
    expect(nameBytes(month)).toBe(nameBytes(day));
    expect(nameBytes(restored(encodeState(month.capture())))).toBe(nameBytes(day));
  });

  it("are freed with their last block, although other tenants keep the partitions", () => {
    const [gone = [], kept = []] = Map.groupBy(BLOCKS, ({ tenant }) => tenant).values();
    const state = stateOf(BLOCKS, gone);
    atOnce(state.index.vacuum());
    expect(nameBytes(state)).toBe(nameBytes(stateOf(kept)));
    for (const { id } of kept) state.index.remove(id);
    expect(state.index.sizeBytes).toBe(0);
  });

  it("stay readable for a snapshot that began before they were freed", () => {
    const state = stateOf(BLOCKS);
    const frames = encodeState(state.capture());
    for (const { id } of BLOCKS) state.index.remove(id);
    expect(replicated(restored(frames))).toEqual(replicated(stateOf(BLOCKS)));
  });
});

describe("a vacuum", () => {
  it.each([1, 2, 3, 5, 100])("leaves the replicated state alone, with %i steps between changes", (steps) => {
    const blocks = [
      ...fleetBlocks({ services: 3, tenants: 3, days: 2, blocksPerDay: 8, renamesDaily: true }),
    ];
    const [plain, vacuumed] = [stateOf([]), stateOf([])];
    let vacuum = vacuumed.index.vacuum();
    for (let n = 0; n < blocks.length + 4; n++) {
      const [added, removed] = [blocks[n], blocks[n - 4]];
      for (const { index } of [plain, vacuumed]) {
        if (added) index.add(added, added.maxTimeMs);
        if (removed) index.remove(removed.id);
      }
      for (let step = 0; step < steps; step++) if (vacuum.next().done) vacuum = vacuumed.index.vacuum();
      expect(replicated(vacuumed)).toEqual(replicated(plain));
    }
    expect(vacuumed.index.sizeBytes).toBe(0);
  });
});
