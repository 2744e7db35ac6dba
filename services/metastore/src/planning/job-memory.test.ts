import { describe, expect, it } from "@jest/globals";
import { type DatasetMeta, kindOfLevel } from "@hearth/block";
import { seededRandom } from "@hearth/runtime";
import type { CompactionJob } from "../compaction/job-table.ts";
import { block, CPU, dataset, labelsOf, MEMORY, START_MS, ulidAt } from "../../test/support/blocks.ts";
import { DeletingState } from "../../test/support/deleting-state.ts";

const MIB = 2 ** 20;
const DAY_END_MS = START_MS + 24 * 3_600_000;
/** The memory that a job may take in a process of 512 MiB. */
const SMALL_MIB = 224;
const random = seededRandom(5);

/** The counts of ten minutes of `npm run bench -- aging`, which has two profile types. */
const labelSets = [CPU, MEMORY].map((type) => labelsOf("shop", type));
const CORES_20 = {
  labelSets,
  stacktraceCount: 332_000,
  symbolBytes: 1_704_000,
  seriesCount: 41,
  rowCount: 1_600,
  sampleCount: 2_272_000,
};
const CORES_120 = {
  labelSets,
  stacktraceCount: 777_000,
  symbolBytes: 2_038_000,
  seriesCount: 246,
  rowCount: 9_600,
  sampleCount: 13_630_000,
};

class Run extends DeletingState {
  /** Registers four blocks, and returns their IDs. */
  add(level: number, fieldsOf: (n: number) => Partial<DatasetMeta>): string[] {
    return [0, 1, 2, 3].map((n) => {
      const id = ulidAt(START_MS + n, random);
      this.register(
        block(id, { kind: kindOfLevel(level), tenant: "acme", datasets: [dataset(fieldsOf(n))] }),
      );
      return id;
    });
  }

  /** Returns the sources of the job that a worker with one free slot gets. */
  next(jobMib: number, worker = "w"): readonly string[] {
    const [claim] = this.poll({ worker, jobCapacity: 1, jobMemoryBytes: BigInt(jobMib * MIB) }).assigned;
    return claim ? (this.state.compaction.jobs.get(claim.job) as CompactionJob).blocks : [];
  }
}

describe("a job", () => {
  it.each([
    { name: "20 busy cores", fields: () => CORES_20, jobMib: SMALL_MIB, want: 4 },
    { name: "120 busy cores", fields: () => CORES_120, jobMib: SMALL_MIB, want: 2 },
    { name: "120 busy cores", fields: () => CORES_120, jobMib: 448, want: 4 },
    { name: "120 busy cores", fields: () => CORES_120, jobMib: 64, want: 1 },
    {
      name: "different busy services",
      fields: (n: number) => ({ ...CORES_120, service: `s${n}` }),
      jobMib: SMALL_MIB,
      want: 4,
    },
    {
      name: "many values of few stacks",
      fields: () => ({ stacktraceCount: 20_000, sampleCount: 1e10 }),
      // The finest subsample takes at most 24 MiB, however many values there are.
      jobMib: 80,
      want: 4,
    },
    { name: "many rows", fields: () => ({ rowCount: 150_000 }), jobMib: SMALL_MIB, want: 3 },
    {
      name: "many series",
      fields: () => ({ seriesCount: 20_000, rowCount: 20_000 }),
      jobMib: SMALL_MIB,
      want: 3,
    },
    { name: "long names", fields: () => ({ symbolBytes: 10 * MIB }), jobMib: SMALL_MIB, want: 2 },
  ])("merges $want blocks of $name in $jobMib MiB", ({ fields, jobMib, want }) => {
    const run = new Run();
    const ids = run.add(2, fields);
    expect(run.next(jobMib)).toEqual(ids.slice(0, want));
  });

  it("leaves the other blocks waiting for the next merge", () => {
    const run = new Run();
    const ids = run.add(2, () => CORES_120);
    run.next(SMALL_MIB);
    expect([...run.state.compaction.waiting.queues()].flat().map(({ id }) => id)).toEqual(ids.slice(2));
  });

  it("is divided if it was planned for a past day, also after a restart", () => {
    const run = new Run();
    const ids = run.add(3, () => CORES_120);
    run.planPastDays(DAY_END_MS);
    const first = run.next(SMALL_MIB);
    run.restart();
    expect([first, run.next(SMALL_MIB, "other")]).toEqual([ids.slice(0, 2), ids.slice(2)]);
  });

  it("is divided when a smaller worker takes it over", () => {
    const run = new Run();
    const ids = run.add(2, () => CORES_120);
    expect(run.next(512, "large")).toEqual(ids);
    run.nowMs += run.settings.leaseMs + 1;
    expect([run.next(SMALL_MIB, "a"), run.next(SMALL_MIB, "b")]).toEqual([ids.slice(0, 2), ids.slice(2)]);
  });
});
