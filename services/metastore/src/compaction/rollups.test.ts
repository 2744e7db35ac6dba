import { describe, expect, it } from "@jest/globals";
import { type BlockMeta, blockMetaFromWire, DAILY, isPastDayKind, kindOfLevel } from "@hearth/block";
import { invariant } from "@hearth/errors";
import { createMatcher } from "@hearth/labels";
import { FailureClass } from "@hearth/proto/hearth/metastore/v1";
import { atOnce, seededRandom } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { claimOf, isRollupJob, type JobClaim } from "./job-table.ts";
import { reachOf } from "../deletions/deleted-data.ts";
import { pollResponse } from "../leader/job-broker.ts";
import { planRollups, ROLLUP_LIMITS, type RollupPlan } from "../planning/due-rollups.ts";
import { type MetadataQuery, queryLabels, queryMetadata } from "../state/metadata-query.ts";
import { block, dataset, START_MS, ulidAt } from "../../test/support/blocks.ts";
import { DeletingState } from "../../test/support/deleting-state.ts";
import { deletionRequest } from "../../test/support/deletions.ts";
import { slowDigest } from "../../test/support/slow-digest.ts";

const random = seededRandom(9);
const at = (hour: number): number => START_MS + Math.round(hour * HOUR_MS);
const hourOf = (timeMs: number): number => (timeMs - START_MS) / HOUR_MS;
const idsOf = (...blocks: readonly BlockMeta[]): string[] => blocks.map(({ id }) => id).sort();
const data = (from: number, to: number, tenant = "acme") =>
  dataset({ tenant, minTimeMs: at(from), maxTimeMs: at(to) - 1 });
const segment = (...datasets: BlockMeta["datasets"]) => block(ulidAt(at(25), random), { datasets });

function blockOf(from: number, to: number, fields: Partial<BlockMeta> = {}): BlockMeta {
  return block(ulidAt(at(24), random), {
    kind: kindOfLevel(3),
    tenant: "acme",
    datasets: [data(from, to)],
    ...fields,
  });
}

const [A, B, ROLLUP] = [
  blockOf(1, 2),
  blockOf(5, 6, { shard: 2, kind: kindOfLevel(1) }),
  blockOf(1, 6, { kind: kindOfLevel(10) }),
];
const POD = { matchers: [{ name: "pod", operator: "=" as const, value: "a" }] };
const QUERY = { tenants: ["acme"], startMs: at(0), endMs: at(48), predicates: [] };

class Run extends DeletingState {
  constructor(blocks = [A, B], hour = 25) {
    super();
    this.nowMs = at(hour);
    this.register(...blocks);
  }

  /** Plans, and returns the hours of all rollup jobs. */
  plan(sketch?: Partial<RollupPlan>): string[] {
    this.planRollups(sketch);
    const jobs = [...this.state.compaction.jobs.all()].filter(isRollupJob);
    return jobs.map(({ period }) => `${hourOf(period.startMs)}-${hourOf(period.endMs)}`);
  }

  start(): JobClaim {
    this.plan();
    return this.poll().assigned.find(({ job }) => isRollupJob(this.state.compaction.jobs.get(job)!))!;
  }

  build(...rollups: BlockMeta[]): this {
    for (const rollup of rollups)
      invariant(this.finish(this.start(), [rollup]).rejections.length === 0, "the rollup was rejected");
    return this;
  }

  merge({ id }: BlockMeta, output: BlockMeta): void {
    const [targetKind, lease] = [
      isPastDayKind(output.kind) ? output.kind : undefined,
      { worker: "other", endsMs: at(99) },
    ];
    this.record([{ type: "add-job", work: "merge", blocks: [id], targetKind, lease }]);
    this.record([
      { type: "complete-job", claim: claimOf(this.state.compaction.jobs.ofBlock(id)!), outputs: [output] },
    ]);
  }

  found(sketch: Partial<MetadataQuery> = windowOf(0, 48)): string[] {
    const blocks = atOnce(
      queryMetadata(this.state.index, this.state.deletions.scopes, { ...QUERY, ...sketch }),
    );
    return idsOf(...blocks.map((one) => one.read()));
  }
}

function windowOf(from: number, to: number, ...except: BlockMeta[]): Partial<MetadataQuery> {
  return { rollups: { startMs: at(from), endMs: at(to), except: new Set(idsOf(...except)) } };
}

describe("planning", () => {
  it.each([
    {
      name: "takes the longest periods, newest first",
      blocks: [blockOf(1, 31)],
      hour: 30.25,
      want: ["29-30", "28-29", "24-28", "0-24"],
    },
    { name: "lets a period settle", blocks: [A], hour: 2.24, want: [] },
    {
      name: "counts a block by its share",
      blocks: [blockOf(-1, 3, { sizeBytes: 4e6 })],
      plan: { minBytes: 2e6 },
      want: ["0-24"],
    },
    {
      name: "counts no bytes between a late profile and the others",
      blocks: [
        blockOf(1, 2, { sizeBytes: 4e6, datasets: [data(-200, -199), { ...data(1, 2), sizeBytes: 3e6 }] }),
      ],
      plan: { minBytes: 2e6 },
      want: ["0-24"],
    },
    { name: "can be disabled", plan: { minBytes: 0 }, want: [] },
    { name: "skips an expiring day", plan: { expiryMsOf: () => at(0.5) }, want: [] },
    { name: "waits for a segment", blocks: [A, segment(data(3, 4))], want: [] },
    {
      name: "ignores other tenants in a segment",
      blocks: [A, segment(data(3, 4, "other"), data(24, 25))],
      want: ["0-24"],
    },
    {
      name: "is bounded by wrong clocks",
      blocks: [blockOf(-240_000, 1), blockOf(1, 1e7)],
      want: ["0-24", "-240000--239976"],
    },
  ])("$name", ({ blocks, hour, plan, want }) => {
    const run = new Run(blocks, hour);
    expect([run.plan(plan), run.plan(plan)]).toEqual([want, want]);
  });

  it("divides a period with too many blocks", () => {
    const blocks = Array.from({ length: ROLLUP_LIMITS.blocks }, () => blockOf(1, 2));
    expect(new Run([...blocks, B]).plan()).toEqual(["4-8", "0-4"]);
  });

  it("leaves out only the time of a quarantined block", () => {
    const run = new Run();
    run.record([{ type: "note-block", block: A.id, note: "quarantined", reason: "" }]);
    expect(run.plan()).toEqual(["4-8"]);
  });

  it("has a lone segment merged", () => {
    const late = segment(data(3, 4));
    const run = new Run([A, late], 25.1);
    run.plan();
    expect(run.state.compaction.jobs.ofBlock(late.id)).toBeDefined();
  });

  it.each([
    { name: "a late segment", change: (run: Run) => run.register(segment(data(3, 4))) },
    { name: "a deletion", change: (run: Run) => run.delete(POD) },
    { name: "the same plan", change: (run: Run) => run.plan() },
  ])("is overtaken by $name", ({ change }) => {
    const run = new Run();
    const decisions = atOnce(planRollups(run.state, { nowMs: at(25), minBytes: 1, expiryMsOf: () => 0 }));
    change(run);
    expect(run.record(decisions).skipped).toHaveLength(1);
  });
});

describe("a job", () => {
  it("reads the blocks that its period has when it is assigned, also after a restart", () => {
    const run = new Run([A, B, blockOf(24, 25)]);
    const merged = blockOf(5, 6, { kind: kindOfLevel(2) });
    run.plan();
    run.merge(B, merged);
    const digest = slowDigest(run.state);
    run.restart();
    expect(run.state.digest()).toBe(digest);
    expect(
      idsOf(...pollResponse(run.poll(), run.state, 1).compactions[0]!.sources.map(blockMetaFromWire)),
    ).toEqual(idsOf(A, merged));
  });

  it("is sent with the labels of its sources", () => {
    const run = new Run([A]);
    run.plan();
    expect(pollResponse(run.poll(), run.state, 1).compactions[0]!.sources.map(blockMetaFromWire)).toEqual([
      A,
    ]);
  });

  it("takes only one of a worker's slots", () => {
    const run = new Run([blockOf(-48, 24)]);
    expect([run.plan().length, run.poll().assigned.length, run.poll().assigned.length]).toEqual([3, 1, 1]);
  });

  it("gets an occasional turn while merges are waiting", () => {
    const segments = Array.from({ length: 100 }, (_, n) => ({
      ...segment(data(24, 25)),
      shard: 1 + (n >> 1),
    }));
    const run = new Run([blockOf(-240, 24), ...segments], 25.1);
    run.plan();
    for (let n = 0; n < 40; n++) run.poll({ worker: `w${n}`, jobCapacity: 1 });
    expect([...run.state.compaction.jobs.all()].filter((job) => isRollupJob(job) && job.worker)).toHaveLength(
      2,
    );
  });

  it.each([FailureClass.BAD_INPUT, FailureClass.TOO_LARGE, FailureClass.TRANSIENT])(
    "gives way to shorter periods, and ends, after failures of class %i",
    (failureClass) => {
      const run = new Run([A]);
      for (const hours of ["0-24", "0-4", "1-2"]) {
        for (let n = 0; n < run.settings.maxFailures; n++, run.nowMs += HOUR_MS) {
          expect(run.plan()).toEqual([hours]);
          run.fail(run.start(), failureClass, [{ block: A.id }]);
        }
      }
      expect([run.plan(), run.state.compaction.notes.all()]).toEqual([[], []]);
      run.register(B);
      expect(run.plan()).toEqual(["0-24"]);
    },
  );

  it("is not repeated if it finds no profiles", () => {
    const run = new Run();
    run.finish(run.start(), []);
    expect(run.plan()).toEqual([]);
  });

  it.each([
    { name: "level", outputs: [blockOf(1, 2, { kind: kindOfLevel(9) })] },
    { name: "time", outputs: [blockOf(1, 25, { kind: kindOfLevel(10) })] },
    { name: "count", outputs: [ROLLUP, blockOf(1, 2, { kind: kindOfLevel(10) })] },
  ])("is rejected for outputs of a wrong $name", ({ outputs }) => {
    const run = new Run();
    expect(run.finish(run.start(), outputs).rejections).toHaveLength(1);
  });
});

describe.each<[string, boolean, (run: Run) => unknown]>([
  ["a late segment", false, (run) => run.register(segment(data(23, 24)))],
  ["a restored block", false, (run) => run.register(blockOf(9, 10, { shard: 7 }))],
  ["a deletion", false, (run) => run.delete(POD)],
  ["retention", false, (run) => run.expire(at(3))],
  ["a missing block", false, (run) => run.record([{ type: "forget-block", block: B.id }])],
  ["summing", false, (run) => run.merge(A, blockOf(1, 2, { kind: kindOfLevel(5) }))],
  ["daily compaction", true, (run) => run.merge(A, blockOf(1, 2, { kind: DAILY }))],
  ["a merge", true, (run) => run.merge(B, blockOf(5, 6, { kind: kindOfLevel(2) }))],
  ["another tenant's late profile", true, (run) => run.register(segment(data(1, 2, "other"), data(24, 25)))],
  ["a deletion of another day", true, (run) => run.delete({ startMs: at(24) })],
])("after %s, a rollup is kept: %s", (_, isKept, change) => {
  it("if it is registered", () => {
    const run = new Run().build(ROLLUP);
    run.restart();
    change(run);
    expect([run.found().includes(ROLLUP.id), run.state.compaction.tombstones.has(ROLLUP.id)]).toEqual([
      isKept,
      !isKept,
    ]);
  });

  it("if it is being built", () => {
    const run = new Run();
    const claim = run.start();
    run.restart();
    change(run);
    run.finish(claim, [ROLLUP]);
    expect(run.state.index.has(ROLLUP.id)).toBe(isKept);
  });
});

describe("a rollup", () => {
  it("is built after a deletion was applied, and is used while that is in force", () => {
    const run = new Run([B]);
    const origin = { sources: [B.id], outputCount: 1, deletionsApplied: run.delete(POD) };
    expect(run.plan()).toEqual([]);
    run.merge(B, blockOf(5, 6, { kind: kindOfLevel(2), origin }));
    const { index, deletions } = run.build(ROLLUP).state;
    const found = atOnce(queryMetadata(index, deletions.scopes, { ...QUERY, ...windowOf(0, 48) }));
    expect(found).toMatchObject([{ kind: kindOfLevel(10), deletions: [] }]);
  });

  it("replaces the shorter ones", () => {
    const run = new Run([A, B], 7).build(
      blockOf(5, 6, { kind: kindOfLevel(8) }),
      blockOf(1, 2, { kind: kindOfLevel(9) }),
    );
    run.nowMs = at(25);
    expect(run.build(ROLLUP).found()).toEqual([ROLLUP.id]);
  });

  it("is not taken from the bucket", () => {
    expect(new Run([A, ROLLUP]).state.index.has(ROLLUP.id)).toBe(false);
  });

  it("counts in no statistics or lists of labels", () => {
    const { index, deletions } = new Run([A]).build(blockOf(0, 1, { kind: kindOfLevel(10) })).state;
    expect(index.tenantStats("acme")).toEqual(new Run([A]).state.index.tenantStats("acme"));
    expect(
      atOnce(queryLabels(index, deletions.scopes, { ...QUERY, endMs: at(1), labelNames: [] })).labelSets,
    ).toEqual([]);
  });
});

describe("a query", () => {
  const [across, edge] = [blockOf(23, 25), blockOf(27, 29)];
  const other = blockOf(1, 2, { tenant: "b", datasets: [data(1, 2, "b")] });
  const [day, morning] = [
    blockOf(1, 24, { kind: kindOfLevel(10) }),
    blockOf(24, 28, { kind: kindOfLevel(9) }),
  ];
  it.each([
    { name: "without a window gets no rollup", query: {}, want: [A, across, edge] },
    {
      name: "gets no served block",
      query: { ...windowOf(0, 48), maxMemoryBytes: 4_000 },
      want: [day, morning, edge],
    },
    { name: "gets blocks outside its window", query: windowOf(2, 24), want: [A, day, across, edge] },
    {
      name: "needs only its range served",
      query: { ...windowOf(0, 28), endMs: at(28) },
      want: [day, morning],
    },
    { name: "can reject a rollup", query: windowOf(0, 48, day), want: [A, across, morning, edge] },
    {
      name: "of two tenants gets the blocks of the one without rollups",
      query: { ...windowOf(0, 48), tenants: ["acme", "b"] },
      want: [day, morning, edge, other],
    },
    {
      name: "for eBPF profiles gets no block without them",
      query: { predicates: [createMatcher({ name: "profiler", operator: "=", value: "ebpf" })] },
      want: [],
    },
  ])("$name", ({ query, want }) => {
    const run = new Run([A, across, edge], 29).build(morning, day);
    run.register(other);
    expect(run.found(query)).toEqual(idsOf(...want));
  });

  it("gets no served block that a late profile has stretched", () => {
    const stretched = blockOf(1, 2, { datasets: [data(-200, -199), data(1, 2)] });
    expect(new Run([stretched, B]).build(ROLLUP).found({ ...windowOf(0, 48), startMs: at(-1) })).toEqual(
      idsOf(ROLLUP),
    );
  });
});

it("the preview of a deletion doesn't count profiles again for their rollup", () => {
  const deletion = { ...deletionRequest({}), matchers: [], startMs: at(0), endMs: at(48), number: Infinity };
  const ofBlocks = reachOf(new Run().state.index, deletion);

  expect(ofBlocks.profiles).toBeGreaterThan(0);
  expect(reachOf(new Run().build(ROLLUP).state.index, deletion)).toEqual(ofBlocks);
});
