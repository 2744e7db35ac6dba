import { describe, expect, it } from "@jest/globals";
import { type BlockMeta, kindOfLevel } from "@hearth/block";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { seededRandom } from "@hearth/runtime";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { noopLogger } from "@hearth/telemetry";
import { ManualClock } from "@hearth/testing";
import { listDeletionRecords, writeDeletionRecord } from "../bucket/deletion-records.ts";
import { DeletionRegistry, type DeletionRegistryDeps } from "../leader/proposals/deletion-registry.ts";
import type { CommandEnvelope } from "../state/command-codec.ts";
import { block, dataset, ulidAt } from "../../test/support/blocks.ts";
import { DeletingState } from "../../test/support/deleting-state.ts";
import { dropsOf } from "../../test/support/planned-commands.ts";

const REQUEST_MS = new DeletingState().nowMs;
const random = seededRandom(2);
const { signal } = new AbortController();

/** All times in these tests are minutes after the true time of the request. */
const at = (minute: number): number => REQUEST_MS + minute * MINUTE_MS;

function segment(minute: number, { written = minute, tenant = "acme", service = "shop" } = {}): BlockMeta {
  const datasets = [dataset({ tenant, service, minTimeMs: at(minute), maxTimeMs: at(minute) })];
  return block(ulidAt(at(written), random), { datasets });
}

function rangesOf({ state }: DeletingState): number[][] {
  return Array.from(state.deletions.table.inForce(), ({ startMs, endMs }) => [startMs, endMs]);
}

/** Deletes everything while the clock is six hours ahead, and corrects it five minutes later. */
function corrected(...stored: BlockMeta[]): DeletingState {
  const run = new DeletingState();
  run.clockOffsetMs = 360 * MINUTE_MS;
  run.register(...stored);
  run.delete();
  run.clockOffsetMs = 0;
  run.nowMs = at(5);
  return run;
}

const WHOLE = [[0, at(360) + 1]];
const SPLIT = [
  [0, at(0) + 1],
  [at(15), at(360) + 1],
];

describe("a deletion ends", () => {
  it.each([
    { name: "at its request", newest: -1, endMs: 0, want: at(0) + 1 },
    { name: "at an earlier end that it names", newest: 60, endMs: at(-5), want: at(-5) },
    { name: "at its request if it names a later end", newest: -1, endMs: at(5), want: at(0) + 1 },
    { name: "before profiles of a client that is slightly ahead", newest: 10, endMs: 0, want: at(0) + 1 },
    { name: "after stored profiles from the far future", newest: 60, endMs: 0, want: at(60) + 1 },
  ])("$name", ({ newest, endMs, want }) => {
    const run = new DeletingState();
    run.register(segment(newest));
    run.delete({ endMs });
    expect(rangesOf(run)).toEqual([[0, want]]);
  });

  it("by the wall clock after the machine has slept", () => {
    const run = new DeletingState();
    run.register(segment(0));
    run.clockOffsetMs = 480 * MINUTE_MS;
    run.delete();
    expect(rangesOf(run)).toEqual([[0, at(480) + 1]]);
  });
});

describe("a deletion from a clock that was ahead", () => {
  it.each([
    { name: "is split by a later profile", added: segment(5), want: SPLIT },
    {
      name: "stays for an earlier profile that arrives late",
      added: segment(-1, { written: 5 }),
      want: WHOLE,
    },
    {
      name: "stays if the writer does not confirm the new time",
      added: segment(5, { written: 365 }),
      want: WHOLE,
    },
    { name: "stays if the profiles do not confirm it", added: segment(359, { written: 5 }), want: WHOLE },
    { name: "stays for another tenant", added: segment(5, { tenant: "other" }), want: WHOLE },
    {
      name: "stays for a merged block",
      added: { ...segment(5), kind: kindOfLevel(1), tenant: "acme" },
      want: WHOLE,
    },
  ])("$name", ({ added, want }) => {
    const run = corrected();
    run.register(added);
    run.restart();
    expect(rangesOf(run)).toEqual(want);
  });

  it("hides what was stored under either time, and nothing that is recorded later", () => {
    const run = corrected(segment(-1), segment(359));
    for (const minute of [5, 16, 100]) {
      run.nowMs = at(minute);
      run.register(segment(minute, { service: "later" }));
    }
    expect(run.visible()).toEqual(["later", "later", "later"]);
  });

  it("stops being split once nothing is left under the old time, although profiles keep arriving", () => {
    const run = corrected(segment(359));
    for (let minute = 5; minute < 60; minute++) {
      run.nowMs = at(minute);
      run.register(segment(minute));
      // A busy server always has segments whose objects wait for their removal.
      run.record(dropsOf(run.state.index.blockRefs(), "unwanted"));
      const removals = run.poll().assigned;
      run.record(removals.map((claim) => ({ type: "complete-job", claim, outputs: [] })));
    }
    expect(rangesOf(run)).toEqual(SPLIT.slice(0, 1));
  });

  it("takes running merges back when it is split, since they apply the old range", () => {
    const run = corrected(segment(-9, { tenant: "other" }), segment(-8, { tenant: "other" }));
    const [claim] = run.poll().assigned;
    run.register(segment(5));
    expect(run.finish(claim!, []).rejections).toEqual([
      { claim, reason: "the worker no longer holds the job" },
    ]);
  });

  it.each([
    { name: "has been removed", isLeft: false },
    { name: "is still there", isLeft: true },
  ])("comes back from the bucket in its parts if its own record $name", async ({ isLeft }) => {
    const objectStore = new MemoryObjectStore({ clock: new ManualClock() });
    const registryOf = (run: DeletingState) => {
      const propose = async (encode: (envelope: CommandEnvelope) => Uint8Array) =>
        run.apply(encode(run.envelope));
      const deps = { objectStore, stateMachine: run, logger: noopLogger, proposer: { propose } };
      return new DeletionRegistry(deps as unknown as DeletionRegistryDeps);
    };
    const run = corrected();
    const { table } = run.state.deletions;
    const [original] = table.inForce();
    const registry = registryOf(run);
    await registry.updateRecords(signal);
    run.register(segment(5));
    await registry.updateRecords(signal);
    const records = await listDeletionRecords(objectStore, signal);
    expect(records.flatMap(({ number, isEnded }) => (isEnded ? [] : number))).toEqual(
      Array.from(table.inForce(), ({ number }) => number),
    );
    if (isLeft) await writeDeletionRecord(objectStore, original!, signal);
    const rebuilt = new DeletingState();
    await registryOf(rebuilt).restore(signal);
    expect(rangesOf(rebuilt)).toEqual(SPLIT);
  });
});
