import { kindOfLevel, SEGMENT } from "@hearth/block";
import { describe, expect, it } from "@jest/globals";
import { seededRandom } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { compactionReport, type CompactionReport } from "./compaction-report.ts";
import { defaultCompactionSettings } from "../compaction/compaction-settings.ts";
import { MetastoreState } from "./metastore-state.ts";
import { block, dataset, START_MS, ulidAt } from "../../test/support/blocks.ts";
import { nowAt } from "../../test/support/planned-commands.ts";

const random = seededRandom(5);
const settings = {
  plan: defaultCompactionSettings,
  graceMs: HOUR_MS,
  retentionMsOf: () => 0,
  downsamplingAgesMsOf: () => ({}),
};

function blockOf(level: number, { shard = 1, afterMs = 0 } = {}) {
  const tenant = level === 0 ? "" : "acme";
  return block(ulidAt(START_MS + afterMs, random), { kind: kindOfLevel(level), tenant, shard });
}

function stateOf(blocks: readonly ReturnType<typeof block>[]): MetastoreState {
  const state = new MetastoreState();
  for (const one of blocks) state.compaction.addBlock(one, nowAt(START_MS));
  return state;
}

function levelOf(report: CompactionReport, level: number) {
  return report.levels.find((one) => one.kind.storedLevel === level);
}

describe("the compaction report", () => {
  it("is empty without blocks", () => {
    expect(compactionReport(new MetastoreState(), settings)).toEqual({
      logTimeMs: 0,
      levels: [],
      jobs: [],
      jobCount: 0,
      quarantined: [],
      quarantinedCount: 0,
      tombstones: { storedCount: 0, storedBytes: 0, oldestSinceMs: undefined, removedCount: 0 },
      tenants: [],
      tenantCount: 0,
    });
  });

  it("counts all and waiting blocks per level", () => {
    const segments = [0, 1, 2].map((n) => blockOf(0, { afterMs: n }));
    const lone = blockOf(0, { shard: 2, afterMs: -HOUR_MS });
    const final = blockOf(3);
    const report = compactionReport(stateOf([...segments, lone, final]), settings);
    const { sizeBytes } = final;
    expect(report.levels.map(({ kind }) => kind.storedLevel)).toEqual([0, 3]);
    expect(levelOf(report, 0)).toMatchObject({
      blockCount: 4,
      sizeBytes: 4 * sizeBytes,
      waitingBlockCount: 4,
      waitingBytes: 4 * sizeBytes,
      queueCount: 2,
      // One block has been waiting even longer, but it does not count because there is no other
      // block in its queue to merge it with.
      oldestWaitingMs: START_MS,
    });
    expect(levelOf(report, 3)).toMatchObject({ blockCount: 1, waitingBlockCount: 0, queueCount: 0 });
  });

  it("counts the jobs that could start", () => {
    const full = Array.from({ length: settings.plan.levels[0]!.maxBlocks }, (_, n) =>
      blockOf(0, { afterMs: n }),
    );
    expect(levelOf(compactionReport(stateOf(full), settings), 0)?.readyJobCount).toBe(1);
    expect(levelOf(compactionReport(stateOf(full.slice(1)), settings), 0)?.readyJobCount).toBe(0);
  });

  it("names the first hundred quarantined blocks, and counts all", () => {
    const blocks = Array.from({ length: 101 }, (_, n) => blockOf(0, { afterMs: n }));
    const state = stateOf(blocks);
    for (const { id } of blocks) {
      state.compaction.notes.set(id, { type: "quarantined", reason: "a bad crc", sinceMs: START_MS });
    }
    state.compaction.notes.set(blockOf(0).id, { type: "solo" });
    const { quarantined, quarantinedCount } = compactionReport(state, settings);
    expect(quarantinedCount).toBe(101);
    expect(quarantined).toHaveLength(100);
    expect(quarantined[0]).toMatchObject({
      block: { id: blocks[0]!.id, shard: 1, kind: SEGMENT },
      reason: "a bad crc",
      sinceMs: START_MS,
    });
  });

  it("describes the objects that are to be removed", () => {
    const state = stateOf([]);
    const [first, second, gone] = [blockOf(1), blockOf(1), blockOf(1)];
    state.compaction.tombstones.add(gone, START_MS, "orphan");
    state.compaction.tombstones.add(first, START_MS + 1, "replaced");
    state.compaction.tombstones.add(second, START_MS + 2, "replaced");
    state.compaction.tombstones.noteRemoved(gone.id, nowAt(START_MS + 3));
    expect(compactionReport(state, settings).tombstones).toEqual({
      storedCount: 2,
      storedBytes: first.sizeBytes + second.sizeBytes,
      oldestSinceMs: START_MS + 1,
      removedCount: 1,
    });
  });

  it("describes the data of each tenant, and when it expires", () => {
    const datasets = [
      dataset({ tenant: "acme", minTimeMs: START_MS, maxTimeMs: START_MS + HOUR_MS }),
      dataset({ tenant: "globex", offset: 400 }),
    ];
    const state = stateOf([block(ulidAt(START_MS, random), { datasets })]);
    const retentionMsOf = (tenant: string): number => (tenant === "acme" ? 24 * HOUR_MS : 0);
    const { tenants, tenantCount } = compactionReport(state, { ...settings, retentionMsOf });
    expect(tenantCount).toBe(2);
    expect(tenants).toMatchObject([
      {
        tenant: "acme",
        stats: { blockCount: 1, minTimeMs: START_MS, maxTimeMs: START_MS + HOUR_MS },
        retentionMs: 24 * HOUR_MS,
        expiry: { beginsMs: START_MS + 25 * HOUR_MS, endsMs: START_MS + 26 * HOUR_MS },
      },
      { tenant: "globex", retentionMs: 0, expiry: undefined, downsampling: [] },
    ]);
  });

  it("describes the summed data of each tenant, and the resolutions in use", () => {
    const state = stateOf([blockOf(3), blockOf(4), blockOf(5), blockOf(5), blockOf(6)]);
    const { sizeBytes } = blockOf(5);
    const downsamplingAgesMsOf = () => ({ "5m": 24 * HOUR_MS });
    const reportsWith = (fields: object) =>
      compactionReport(state, { ...settings, ...fields }).tenants[0]?.downsampling;
    expect(reportsWith({ downsamplingAgesMsOf })).toEqual([
      { kind: kindOfLevel(5), afterMs: 24 * HOUR_MS, blockCount: 2, sizeBytes: 2 * sizeBytes },
      { kind: kindOfLevel(6), afterMs: 0, blockCount: 1, sizeBytes },
    ]);
    const unsummed = stateOf([blockOf(3)]);
    expect(
      compactionReport(unsummed, { ...settings, downsamplingAgesMsOf }).tenants[0]?.downsampling,
    ).toEqual([{ kind: kindOfLevel(5), afterMs: 24 * HOUR_MS, blockCount: 0, sizeBytes: 0 }]);
  });
});
