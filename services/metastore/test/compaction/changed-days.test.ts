import { describe, expect, it } from "@jest/globals";
import { type BlockMeta, DAY_MS, DAY_SUMMARY_LEVEL, MIN_COVERED_BYTES } from "@hearth/block";
import { FailureClass } from "@hearth/proto/hearth/metastore/v1";
import { atOnce, seededRandom } from "@hearth/runtime";
import type { JobClaim } from "../../src/compaction/job-table.ts";
import { queryLabels, queryMetadata } from "../../src/state/metadata-query.ts";
import { block, dataset, START_MS, ulidAt } from "../support/blocks.ts";
import { DeletingState } from "../support/deleting-state.ts";
import { slowDigest } from "../support/slow-digest.ts";
import { applyDecisions, dropsOf } from "../support/planned-commands.ts";

const HOUR_MS = 3_600_000;
const DAY_END_MS = START_MS + DAY_MS;
const random = seededRandom(9);

function blockAt(hour: number, fields: Partial<BlockMeta> = {}, sizeBytes = MIN_COVERED_BYTES): BlockMeta {
  const minTimeMs = START_MS + hour * HOUR_MS;
  const datasets = [dataset({ minTimeMs, maxTimeMs: minTimeMs + 1_000, sizeBytes })];
  return block(ulidAt(minTimeMs, random), { level: 3, tenant: "acme", sizeBytes, datasets, ...fields });
}

function summaryOf(blocks: readonly BlockMeta[]): BlockMeta {
  const times = { minTimeMs: blocks[0]!.minTimeMs, maxTimeMs: blocks.at(-1)!.maxTimeMs };
  const datasets = [dataset({ ...times, profileCount: 0 })];
  return block(ulidAt(times.maxTimeMs, random), { level: DAY_SUMMARY_LEVEL, tenant: "acme", datasets });
}

const DAY = [0, 2, 4, 6].map((hour) => blockAt(hour));
const SUMMARY = summaryOf(DAY);
const idsOf = (blocks: readonly BlockMeta[]): string[] => blocks.map(({ id }) => id);

/** Plans, and returns the sources of all summary jobs that exist. */
function plan(run: DeletingState, beforeMs = DAY_END_MS): (readonly string[])[] {
  run.planSummaries(beforeMs);
  return [...run.state.compaction.jobs.all()].flatMap((job) =>
    job.type === "compaction" && job.outputLevel === DAY_SUMMARY_LEVEL ? [job.blocks] : [],
  );
}

function running(): { run: DeletingState; claim: JobClaim } {
  const run = new DeletingState();
  run.register(...DAY);
  plan(run);
  return { run, claim: run.poll().assigned[0]! };
}

function summed(): DeletingState {
  const { run, claim } = running();
  run.finish(claim, [SUMMARY]);
  return run;
}

const fateOf = ({ state }: DeletingState, { id }: BlockMeta): string =>
  state.index.has(id) ? "registered" : state.compaction.tombstones.has(id) ? "buried" : "unknown";

describe("a day is summed up", () => {
  const [a, b] = DAY as [BlockMeta, BlockMeta];
  it.each([
    { name: "once it is over", blocks: DAY, jobs: 1 },
    { name: "not before", blocks: DAY, beforeMs: DAY_END_MS - 1, jobs: 0 },
    { name: "however long ago it was", blocks: DAY, beforeMs: DAY_END_MS + 400 * DAY_MS, jobs: 1 },
    { name: "not for two blocks", blocks: [a, b], jobs: 0 },
    { name: "without small datasets", blocks: [a, b, blockAt(4, {}, MIN_COVERED_BYTES - 1)], jobs: 0 },
    {
      name: "without gathered blocks",
      blocks: [0, 1, 2].map((hour) => blockAt(hour, { level: 4 })),
      jobs: 0,
    },
    { name: "in a tier", blocks: [0, 1, 2].map((hour) => blockAt(hour, { level: 5 })), jobs: 1 },
    { name: "without another shard", blocks: [a, b, blockAt(4, { shard: 2 })], jobs: 0 },
    { name: "without the next day", blocks: [a, b, blockAt(24)], beforeMs: DAY_END_MS + DAY_MS, jobs: 0 },
  ])("$name", ({ blocks, beforeMs, jobs }) => {
    const run = new DeletingState();
    run.register(...blocks);
    expect(plan(run, beforeMs)).toEqual(Array.from({ length: jobs }, () => idsOf(blocks)));
  });

  it("after a restart, which keeps the digest", () => {
    const run = new DeletingState();
    run.register(...DAY);
    const digest = slowDigest(run.state);
    run.restart();
    expect(run.state.digest()).toBe(digest);
    expect(plan(run)).toEqual([idsOf(DAY)]);
  });

  it("only once, even if nothing came of it", () => {
    const { run, claim } = running();
    expect(run.finish(claim, []).refusals).toEqual([]);
    expect(plan(run)).toEqual([]);
  });

  it("without a faulty block, which is not quarantined", () => {
    const { run, claim } = running();
    run.fail(claim, FailureClass.BAD_INPUT, [{ block: a.id }]);
    expect(plan(run)).toEqual([idsOf(DAY.slice(1))]);
    expect(run.state.compaction.notes.all()).toEqual([]);
  });

  it("no more after its job has failed too often", () => {
    const { run } = running();
    for (let n = 0; n < run.settings.maxFailures; n++) run.fail(run.poll().assigned[0]!);
    expect(plan(run)).toEqual([]);
    expect(run.state.compaction.notes.all()).toEqual([]);
  });

  it("again for a block that arrives during its job, but only after that job", () => {
    const { run, claim } = running();
    const late = blockAt(8);
    run.register(late);
    expect(plan(run)).toEqual([idsOf(DAY)]);
    run.finish(claim, [SUMMARY]);
    expect(plan(run)).toEqual([idsOf([...DAY, late])]);
    expect(fateOf(run, SUMMARY)).toBe("buried");
  });
});

describe("the summary of a day", () => {
  const firstHour = { startMs: START_MS, endMs: START_MS + HOUR_MS };

  it("is registered beside its sources", () => {
    const run = summed();
    expect([...DAY, SUMMARY].map((one) => fateOf(run, one))).toEqual(Array(5).fill("registered"));
  });

  it("returns sources of a low level to their queue, as a restart would", () => {
    const run = new DeletingState();
    const source = blockAt(0, { level: 2 });
    run.register(source);
    const job = { work: "merge", blocks: [source.id], outputLevel: DAY_SUMMARY_LEVEL } as const;
    applyDecisions(
      run.state,
      [{ type: "add-job", ...job, lease: { worker: "w", endsMs: run.nowMs } }],
      run.now,
    );
    run.finish({ job: 1, token: 2 }, []);
    expect([...run.state.compaction.waiting.queues()]).toMatchObject([[{ id: source.id }]]);
  });

  it("is refused if it is of another day, since it would not leave with its sources", () => {
    const { run, claim } = running();
    expect(run.finish(claim, [summaryOf([blockAt(24)])]).refusals).toHaveLength(1);
  });

  it.each<{ name: string; change: (run: DeletingState) => void; fate: string; rebuilt: BlockMeta[][] }>([
    {
      name: "a small late block",
      change: (run) => run.register(blockAt(1, {}, 400)),
      fate: "registered",
      rebuilt: [DAY],
    },
    {
      name: "a rebuild that finds it again",
      change: (run) => run.register(SUMMARY, ...DAY),
      fate: "registered",
      rebuilt: [],
    },
    {
      name: "retention of a block",
      change: (run) => run.expire(firstHour.endMs),
      fate: "buried",
      rebuilt: [],
    },
    { name: "retention of the day", change: (run) => run.expire(DAY_END_MS), fate: "buried", rebuilt: [] },
    {
      name: "a block that is given up",
      change: (run) => run.record(dropsOf([DAY[0]!], "unwanted")),
      fate: "buried",
      rebuilt: [DAY.slice(1)],
    },
    {
      name: "being given up",
      change: (run) => run.record(dropsOf([SUMMARY], "unwanted")),
      fate: "buried",
      rebuilt: [DAY],
    },
    {
      name: "the deletion of a block",
      change: (run) => [run.delete({ ...firstHour, matchers: [] }), run.poll()],
      fate: "buried",
      rebuilt: [DAY.slice(1)],
    },
    {
      name: "the deletion of the tenant",
      change: (run) => [run.delete({ matchers: [] }), run.poll()],
      fate: "buried",
      rebuilt: [],
    },
  ])("is $fate after $name", ({ change, fate, rebuilt }) => {
    const run = summed();
    run.restart();
    change(run);
    expect({ fate: fateOf(run, SUMMARY), rebuilt: plan(run) }).toEqual({ fate, rebuilt: rebuilt.map(idsOf) });
  });

  it("leaves with a rewritten block, and the deletion waits for its object", () => {
    const run = summed();
    const number = run.delete({ ...firstHour, matchers: [{ name: "pod", operator: "=", value: "a" }] });
    run.nowMs += run.settings.rewriteDelayMs;
    const { assigned } = run.poll();
    expect(assigned.map(({ job }) => run.state.compaction.jobs.get(job)!.blocks)).toEqual([[DAY[0]!.id]]);
    const origin = { sources: [DAY[0]!.id], outputCount: 1, deletionsApplied: number };
    const rewritten = blockAt(0, { origin });
    run.finish(assigned[0]!, [rewritten]);
    expect(
      run.state.compaction.tombstones.countPresentOf(
        "acme",
        run.state.deletions.table.get(number)!.stageLogMs,
      ),
    ).toBe(2);
    expect(plan(run)).toEqual([idsOf([rewritten, ...DAY.slice(1)])]);
  });

  it("leaves in the same order on a node that was restarted", () => {
    const [first, second] = [
      [0, 1, 2],
      [12, 13, 14],
    ].map((hours) => hours.map((hour) => blockAt(hour)));
    const summaries = [summaryOf(second!), summaryOf(first!)];
    const buried = [false, true].map((restarts) => {
      const run = new DeletingState();
      run.register(...first!, ...second!);
      plan(run);
      run.finish(run.poll().assigned[0]!, summaries);
      if (restarts) run.restart();
      run.expire(firstHour.endMs);
      return Array.from(run.state.compaction.tombstones.all(), ({ id }) => id);
    });
    expect(buried[1]).toEqual(buried[0]);
  });

  it("is removed if it is only found in the bucket", () => {
    const run = new DeletingState();
    run.register(SUMMARY, ...DAY);
    expect({ fate: fateOf(run, SUMMARY), rebuilt: plan(run) }).toEqual({
      fate: "buried",
      rebuilt: [idsOf(DAY)],
    });
  });

  it.each([
    { name: "a query that asks for it", daySummaries: true, startMs: START_MS, isFound: true },
    { name: "any other query", daySummaries: false, startMs: START_MS, isFound: false },
    { name: "a query for a part of it", daySummaries: true, startMs: START_MS + 1, isFound: false },
  ])("is found by $name: $isFound", ({ daySummaries, startMs, isFound }) => {
    const { index, deletions } = summed().state;
    const query = { tenants: ["acme"], startMs, endMs: DAY_END_MS, predicates: [], daySummaries };
    const found = atOnce(queryMetadata(index, deletions.scopes, query));
    expect(found.some(({ level }) => level === DAY_SUMMARY_LEVEL)).toBe(isFound);
  });

  it("does not make a service appear between its blocks", () => {
    const { index, deletions } = summed().state;
    const gap = { startMs: START_MS + HOUR_MS, endMs: START_MS + 2 * HOUR_MS };
    const query = { ...gap, tenants: ["acme"], predicates: [], labelNames: [] };
    expect(atOnce(queryLabels(index, deletions.scopes, query)).labelSets).toEqual([]);
  });
});
