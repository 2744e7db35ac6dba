import { DOWNSAMPLED_KINDS, kindOfLevel, type BlockKind } from "@hearth/block";
import { describe, expect, it } from "@jest/globals";
import { seededRandom } from "@hearth/runtime";
import { DAY_MS, HOUR_MS } from "@hearth/runtime/time-units";
import { BlockNotes } from "../compaction/block-notes.ts";
import { JobTable } from "../compaction/job-table.ts";
import { BlockIndex } from "../block-index/block-index.ts";
import { block, dataset, START_MS, ulidAt } from "../../test/support/blocks.ts";
import { duePastDayJobs, type DownsamplingCutoff, type PastDayPlan } from "./past-day-jobs.ts";

const [FIVE_MINUTES, ONE_HOUR] = [DOWNSAMPLED_KINDS[0]!, DOWNSAMPLED_KINDS[1]!];
const random = seededRandom(2);
const LIMITS = { maxJobs: 10, maxBlocks: 3, maxBytes: 100 };

interface Sketch {
  readonly tenant?: string;
  readonly shard?: number;
  readonly level?: number;
  /** The start and end of the block's time range, in hours since the start of day 0. */
  readonly from?: number;
  readonly to: number;
  readonly sizeBytes?: number;
  readonly note?: "solo" | "quarantined";
  readonly isInJob?: boolean;
}

/**
 * Builds an index from `blocks` and returns the past-day jobs that are due. Each block has a
 * single-letter name, and the blocks are given ascending IDs in the order listed.
 */
function dueOf(
  blocks: Readonly<Record<string, Sketch>>,
  cutoffs: readonly Partial<DownsamplingCutoff>[],
  limits: Partial<PastDayPlan> = {},
): { jobs: string[]; isComplete: boolean } {
  const index = new BlockIndex();
  const jobs = new JobTable();
  const notes = new BlockNotes();
  const names = new Map<string, string>();
  for (const [name, sketch] of Object.entries(blocks)) {
    const {
      tenant = "acme",
      shard = 1,
      level = 3,
      from = sketch.to,
      to,
      sizeBytes = 10,
      note,
      isInJob,
    } = sketch;
    const id = ulidAt(START_MS + names.size, random);
    names.set(id, name);
    const times = { minTimeMs: START_MS + from * HOUR_MS, maxTimeMs: START_MS + to * HOUR_MS };
    index.add(
      block(id, {
        tenant: level > 0 ? tenant : "",
        shard,
        kind: kindOfLevel(level),
        sizeBytes,
        datasets: [dataset({ tenant, ...times })],
      }),
      0,
    );
    if (note === "solo") notes.set(id, { type: note });
    if (note === "quarantined") notes.set(id, { type: note, reason: "", sinceMs: 0 });
    if (isInJob) jobs.set(jobOf(jobs.count + 1, { blocks: [id] }));
  }
  const plan = {
    ...LIMITS,
    ...limits,
    cutoffs: cutoffs.map((cutoff) => ({
      tenant: "acme",
      kind: FIVE_MINUTES,
      beforeMs: START_MS + DAY_MS,
      ...cutoff,
    })),
  };
  const { due, isComplete } = duePastDayJobs({ index, jobs, notes }, plan);
  return {
    jobs: due.map(
      ({ blocks: sources, targetKind }) =>
        `${sources.map(({ id }) => names.get(id)).join("")}>${targetKind.storedLevel}`,
    ),
    isComplete,
  };
}

function jobOf(number: number, fields: { blocks: readonly string[]; targetKind?: BlockKind }) {
  return {
    type: "compaction" as const,
    number,
    token: 0,
    worker: "",
    leaseEndsMs: 0,
    failures: 0,
    tenant: "acme",
    shard: 1,
    kind: kindOfLevel(3),
    sizeBytes: 10,
    isRewrite: false,
    deletionsUpTo: 0,
    ...fields,
  };
}

const dayEnds = (days: number, offsetMs = 0): number => START_MS + days * DAY_MS + offsetMs;

describe("the data due for downsampling", () => {
  it.each<[string, Record<string, Sketch>, Partial<DownsamplingCutoff>[], string[]]>([
    ["is empty without a cutoff", { a: { to: 1 } }, [], []],
    ["combines the blocks of a day", { a: { to: 1 }, b: { to: 23 } }, [{}], ["ab>5"]],
    ["can be a single block", { a: { to: 1 } }, [{}], ["a>5"]],
    ["includes a day that ends exactly at the cutoff", { a: { to: 1 } }, [{ beforeMs: dayEnds(1) }], ["a>5"]],
    ["excludes a day that ends later", { a: { to: 1 } }, [{ beforeMs: dayEnds(1, -1) }], []],
    ["depends on the newest data of a block", { a: { from: 1, to: 25 }, b: { to: 2 } }, [{}], ["b>5"]],
    ["is separate for each day", { a: { to: 25 }, b: { to: 1 } }, [{ beforeMs: dayEnds(2) }], ["b>5", "a>5"]],
    ["is separate for each shard", { a: { to: 1, shard: 2 }, b: { to: 1 } }, [{}], ["b>5", "a>5"]],
    [
      "only belongs to the named tenants",
      { a: { to: 1 }, b: { to: 1, tenant: "b" } },
      [{ tenant: "b" }],
      ["b>5"],
    ],
    [
      "excludes blocks that can still be merged",
      { a: { to: 1, level: 0 }, b: { to: 1, level: 1 }, c: { to: 1, level: 2 } },
      [{}],
      [],
    ],
    [
      "excludes blocks that already have the resolution",
      { a: { to: 1, level: 5 }, b: { to: 1, level: 6 } },
      [{}],
      [],
    ],
    ["excludes blocks in a job", { a: { to: 1, isInJob: true }, b: { to: 1 } }, [{}], ["b>5"]],
    ["excludes quarantined blocks", { a: { to: 1, note: "quarantined" }, b: { to: 1 } }, [{}], ["b>5"]],
    [
      "puts blocks that failed with others into separate jobs",
      { a: { to: 1 }, b: { to: 1, note: "solo" }, c: { to: 1 } },
      [{}],
      ["b>5", "ac>5"],
    ],
    ["goes to the coarsest resolution", { a: { to: 1 } }, [{}, { kind: ONE_HOUR }], ["a>6"]],
    [
      "goes to the finer resolution until the coarser one is due",
      { a: { to: 1 }, b: { to: 25 } },
      [{ beforeMs: dayEnds(2) }, { kind: ONE_HOUR, beforeMs: dayEnds(1) }],
      ["a>6", "b>5"],
    ],
    [
      "is separate for each level",
      { a: { to: 1 }, b: { to: 1, level: 5 }, c: { to: 1 } },
      [{ kind: ONE_HOUR }],
      ["ac>6", "b>6"],
    ],
  ])("%s", (_, blocks, cutoffs, want) => {
    expect(dueOf(blocks, cutoffs)).toEqual({ jobs: want, isComplete: true });
  });

  it.each<[string, Record<string, Sketch>, Partial<PastDayPlan>, string[], boolean]>([
    [
      "blocks per job",
      { a: { to: 1 }, b: { to: 1 }, c: { to: 1 }, d: { to: 1 } },
      {},
      ["abc>5", "d>5"],
      true,
    ],
    [
      "bytes per job",
      { a: { to: 1 }, b: { to: 1, sizeBytes: 91 }, c: { to: 1 } },
      {},
      ["a>5", "b>5", "c>5"],
      true,
    ],
    [
      "a separate job for a larger block",
      { a: { to: 1, sizeBytes: 101 }, b: { to: 1 } },
      {},
      ["a>5", "b>5"],
      true,
    ],
    ["jobs", { a: { to: 1 }, b: { to: 1, shard: 2 } }, { maxJobs: 1 }, ["a>5"], false],
    [
      "all jobs if they are within the limit",
      { a: { to: 1 }, b: { to: 1, shard: 2 } },
      { maxJobs: 2 },
      ["a>5", "b>5"],
      true,
    ],
  ])("is limited: %s", (_, blocks, limits, want, isComplete) => {
    expect(dueOf(blocks, [{}], limits)).toEqual({ jobs: want, isComplete });
  });

  it("waits while the maximum number of past-day jobs exists", () => {
    const jobs = new JobTable();
    const index = new BlockIndex();
    const ids = [1, 2].map((n) => ulidAt(START_MS + n, random));
    for (const id of ids) index.add(block(id, { tenant: "acme", kind: kindOfLevel(3) }), 0);
    jobs.set(jobOf(1, { blocks: [ids[0]!], targetKind: kindOfLevel(5) }));
    const plan = {
      ...LIMITS,
      maxJobs: 1,
      cutoffs: [{ tenant: "acme", kind: FIVE_MINUTES, beforeMs: dayEnds(1) }],
    };
    expect(duePastDayJobs({ index, jobs, notes: new BlockNotes() }, plan)).toEqual({
      due: [],
      isComplete: false,
    });
  });
});
