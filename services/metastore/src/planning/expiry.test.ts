import { kindOfLevel } from "@hearth/block";
import { describe, expect, it } from "@jest/globals";
import { atOnce, seededRandom } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { defaultCompactionSettings } from "../compaction/compaction-settings.ts";
import { checkCompaction } from "../../test/support/compaction-invariants.ts";
import { BlockIndex } from "../block-index/block-index.ts";
import { block, dataset, START_MS, ulidAt } from "../../test/support/blocks.ts";
import { expiredBlocks } from "./expiry.ts";
import { applyDecisions, applyPoll, dropsOf, nowAt } from "../../test/support/planned-commands.ts";
import { MetastoreState } from "../state/metastore-state.ts";

const random = seededRandom(3);

/**
 * Returns a block created at `hour`, with one dataset per tenant. `newest` maps each tenant to the
 * hour at which its data ends.
 */
function blockAt(hour: number, newest: Record<string, number>, level = 0) {
  const datasets = Object.entries(newest).map(([tenant, until], n) =>
    dataset({
      tenant,
      minTimeMs: START_MS,
      maxTimeMs: START_MS + until * HOUR_MS,
      offset: n * 400,
    }),
  );
  const tenant = level > 0 ? Object.keys(newest)[0]! : "";
  return block(ulidAt(START_MS + hour * HOUR_MS, random), { datasets, kind: kindOfLevel(level), tenant });
}

const at = (hour: number): number => START_MS + hour * HOUR_MS;

describe("expired data", () => {
  const old = blockAt(9, { acme: 2 }, 1);
  const young = blockAt(8, { acme: 7 }, 1);
  const edge = blockAt(7, { acme: 5 }, 1);
  const others = blockAt(6, { globex: 1 }, 1);
  const both = blockAt(5, { acme: 2, globex: 2 });
  const index = new BlockIndex();
  for (const one of [old, young, edge, others, both]) index.add(one, 0);

  it.each<[string, Record<string, number>, readonly { id: string }[]]>([
    ["is determined by the time of the data, not of the push", { acme: at(5) }, [old]],
    ["is older than the cutoff, not equally old", { acme: at(5) + 1 }, [edge, old]],
    ["only belongs to the named tenants", { globex: at(5) }, [others]],
    [
      "includes a segment when the data of all its tenants has expired",
      { acme: at(5), globex: at(5) },
      [both, others, old],
    ],
    ["is empty without a tenant", {}, []],
    ["is empty if the cutoff is before all data", { acme: START_MS, globex: START_MS }, []],
  ])("%s", (_, cutoffs, want) => {
    const found = atOnce(expiredBlocks(index, { cutoffs: new Map(Object.entries(cutoffs)), maxBlocks: 10 }));
    expect(found.map(({ id }) => id)).toEqual(want.map(({ id }) => id).toSorted());
  });

  it("is removed in portions, oldest first", () => {
    const cutoffs = new Map([
      ["acme", at(5)],
      ["globex", at(5)],
    ]);
    const ids = atOnce(expiredBlocks(index, { cutoffs, maxBlocks: 2 })).map(({ id }) => id);
    expect(ids).toEqual([both.id, others.id].toSorted());
  });
});

describe("an expired block", () => {
  it("leaves the index whether it is waiting, in a job, quarantined or final, and its object is removed", () => {
    const state = new MetastoreState();
    const { index, compaction, deletions } = state;
    const segments = Array.from({ length: 45 }, (_, n) => blockAt(n / 100, { acme: n < 30 ? 1 : 9 }));
    const final = blockAt(3, { acme: 1 }, 3);
    for (const one of [...segments, final]) compaction.addBlock(one, nowAt(0));
    applyPoll(
      state,
      {
        worker: "w",
        jobCapacity: 2,
        jobMemoryBytes: 0n,
        held: [],
        reports: [],
        settings: {
          ...defaultCompactionSettings,
          levels: defaultCompactionSettings.levels.map((level) => ({ ...level, maxBlocks: 20 })),
        },
      },
      nowAt(at(10)),
    );
    compaction.notes.set(segments[44]!.id, { type: "solo" });
    expect(compaction.jobs.count).toBe(2);
    const gone = atOnce(expiredBlocks(index, { cutoffs: new Map([["acme", at(5)]]), maxBlocks: 100 }));
    expect(gone).toHaveLength(31);
    applyDecisions(state, dropsOf(gone, "expired"), nowAt(at(11)));
    expect(checkCompaction(index, { compaction, deletions })).toEqual([]);
    expect(Array.from(index.blockRefs(), ({ id }) => id).toSorted()).toEqual(
      segments
        .slice(30)
        .map(({ id }) => id)
        .toSorted(),
    );
    expect(compaction.jobs.count).toBe(0);
    expect(compaction.tombstones.presentCount).toBe(31);
    expect(compaction.tombstones.get(final.id)?.sinceMs).toBe(at(11));
  });
});
