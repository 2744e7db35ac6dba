import { mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import {
  buildSegment,
  decodeBlockMeta,
  rollupPeriodOf,
  type BlockMeta,
  DOWNSAMPLED_KINDS,
  kindOfLevel,
} from "@hearth/block";
import { readBlockMeta } from "@hearth/block/testing";
import { StalledError } from "@hearth/errors";
import { blockObjectKey, FilesystemObjectStore } from "@hearth/object-store";
import { encodeProfileColumns } from "@hearth/profile";
import { seededRandom, systemClock, UlidFactory } from "@hearth/runtime";
import { buildProfileColumns, ManualClock } from "@hearth/testing";
import { Threads } from "@hearth/worker-pool";

import type { CompactionJob } from "../src/jobs/job.ts";
import type { Merged, MergedOutput } from "../src/merge/merger.ts";
import { TempFolder } from "../src/merge/temp-folder.ts";
import { FAILURE_PAUSE_MS, SMALL_JOB_BYTES, ThreadMerger } from "../src/merge/thread-merger.ts";
import { compaction } from "./support/jobs.ts";

const { signal } = new AbortController();

describe("ThreadMerger", () => {
  const deps = { clock: systemClock, random: seededRandom(3) };
  const ulids = new UlidFactory(deps);
  let folder: string;
  let store: FilesystemObjectStore;
  const threads = new Threads({ role: "compaction", maxThreads: 1 });

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), "hearth-merger-test-"));
    store = new FilesystemObjectStore({ dir: folder }, deps);
    await store.start(signal);
  });
  afterAll(() => threads[Symbol.asyncDispose]());
  afterEach(() => rm(folder, { recursive: true }));

  function merger(maxBytesPerSecond: number, more = {}): ThreadMerger {
    const settings = { maxJobs: 1, bucket: { dir: folder }, maxBytesPerSecond, jobMemoryBytes: 2 ** 29 };
    return new ThreadMerger(settings, { ...deps, files: new TempFolder(folder, deps), threads, ...more });
  }

  /** Creates a job with two segments of one row each. */
  async function job(): Promise<CompactionJob> {
    const sources = await Promise.all(
      [1, 2].map(async (id) => {
        const labels = {
          __profile_type__: "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
          service_name: "api",
        };
        const row = { labels, timeMs: 1000, id, samples: [["main", 5n]] as [string, bigint][] };
        const batches = [encodeProfileColumns(buildProfileColumns([row]))];
        const datasets = [{ tenant: "acme", service: "api", batches }];
        const segment = buildSegment({ id: ulids.next(), shard: 1, createdBy: "", datasets });
        const meta = decodeBlockMeta(segment.meta);
        await store.put(blockObjectKey(meta), segment.bytes, {}, signal);
        return meta;
      }),
    );
    return compaction({ job: 1, token: 1 }, { sources });
  }

  it("returns the output of the worker thread", async () => {
    await using merging = merger(0);
    const rows = await merging.merge(
      await job(),
      async (merged) =>
        merged.type === "merged"
          ? merged.outputs.map(({ content }) =>
              content.type === "memory" ? readBlockMeta(content.bytes).datasets[0]?.rowCount : undefined,
            )
          : merged,
      signal,
    );
    expect(rows).toEqual([2]);
  });

  it("builds a rollup when the job has a period", async () => {
    await using merging = merger(0);
    const level1 = await merging.merge(await job(), (merged) => storeOne(store, merged), signal);
    const rolling = compaction(
      { job: 2, token: 1 },
      { sources: [level1], targetKind: kindOfLevel(8), period: rollupPeriodOf(kindOfLevel(8), 0) },
    );
    expect(await merging.merge(rolling, (merged) => storeOne(store, merged), signal)).toMatchObject({
      kind: kindOfLevel(8),
      datasets: [{ rowCount: 2, labelSets: level1.datasets[0]!.labelSets }],
    });
  });

  it("sums rows when the job downsamples", async () => {
    await using merging = merger(0);
    const level1 = await merging.merge(await job(), (merged) => storeOne(store, merged), signal);
    const summing = compaction(
      { job: 2, token: 1 },
      { kind: kindOfLevel(1), sources: [level1], targetKind: DOWNSAMPLED_KINDS.at(-1) },
    );
    const counts = await merging.merge(
      summing,
      async (merged) =>
        merged.type === "merged"
          ? { levels: merged.outputs.map(({ meta }) => meta.kind.storedLevel), summedRows: merged.summedRows }
          : merged,
      signal,
    );
    expect(counts).toEqual({ levels: [6], summedRows: 1 });
  });

  it("tells intact, corrupt, missing and unreadable blocks apart", async () => {
    await using merging = merger(0);
    const block = await merging.merge(await job(), (merged) => storeOne(store, merged), signal);
    const key = blockObjectKey(block);
    const bytes = await store.get(key, signal);
    const faults = async () => (await merging.verify([block], signal)).map(({ kind }) => kind);
    expect(await faults()).toEqual([]);
    for (const corrupt of [bytes.with(0, bytes[0]! ^ 1), bytes.slice(0, -1), new Uint8Array()]) {
      await store.put(key, corrupt, {}, signal);
      expect(await faults()).toEqual(["corrupt"]);
    }
    await rm(join(folder, key));
    expect(await faults()).toEqual(["missing"]);
    // Not even root can read a link to itself.
    await symlink("block.bin", join(folder, key));
    expect(await faults()).toEqual(["unreadable"]);
  });

  describe("beside query threads", () => {
    const merged = { type: "faults", faults: [] };

    /** Both sets of threads only note their calls. `inQueryThread` stands for the task there. */
    function setUp(inQueryThread = async (): Promise<unknown> => merged) {
      const clock = new ManualClock();
      const places: string[] = [];
      const noting = (place: string, run: () => Promise<unknown>) => ({
        maxThreads: 2,
        call: () => (places.push(place), run()),
      });
      const merging = merger(0, {
        clock,
        threads: noting("own", async () => merged),
        queryThreads: noting("query", inQueryThread),
      });
      const run = (one: CompactionJob, stop = signal) => merging.merge(one, async (result) => result, stop);
      return { clock, places, merging, run };
    }

    it.each([
      { name: "a small job", place: "query" },
      { name: "a job that reads much", block: { sizeBytes: SMALL_JOB_BYTES }, place: "own" },
      { name: "a job with a large service", dataset: { rowCount: 100_000 }, place: "own" },
      { name: "a rollup", more: { period: rollupPeriodOf(kindOfLevel(8), 0) }, place: "own" },
    ])("runs $name in a $place thread", async ({ block, dataset, more, place }) => {
      const { places, run } = setUp();
      const small = await job();
      const sources = small.sources.map((source) => ({
        ...source,
        ...block,
        datasets: source.datasets.map((each) => ({ ...each, ...dataset })),
      }));
      await run({ ...small, sources, ...more });
      expect(places).toEqual([place]);
    });

    it("verifies small blocks in a query thread", async () => {
      const { places, merging } = setUp();
      await merging.verify((await job()).sources, signal);
      expect(places).toEqual(["query"]);
    });

    it("gives the query threads one job at a time", async () => {
      const first = Promise.withResolvers<unknown>();
      const { places, run } = setUp(() => first.promise);
      const small = await job();
      const running = run(small);
      await run(small);
      first.resolve(merged);
      await running;
      await run(small);
      expect(places).toEqual(["query", "own", "query"]);
    });

    it("repeats a job that has failed there, and stays away for a while", async () => {
      const { clock, places, run } = setUp(() => Promise.reject(new StalledError(5000)));
      const small = await job();
      expect(await run(small)).toBe(merged);
      await clock.advance(FAILURE_PAUSE_MS - 1);
      await run(small);
      await clock.advance(1);
      await run(small);
      expect(places).toEqual(["query", "own", "own", "query", "own"]);
    });

    it("does not repeat a job that was canceled there", async () => {
      const { places, run } = setUp(() => new Promise(() => {}));
      const stop = new AbortController();
      const running = run(await job(), stop.signal);
      stop.abort(new Error("the lease is lost"));
      await expect(running).rejects.toThrow("the lease is lost");
      expect(places).toEqual(["query"]);
    });
  });

  it("stops when the signal aborts", async () => {
    // Throttle reads to one byte per second, so that the merge would take minutes if it were not
    // aborted.
    await using merging = merger(1);
    const stop = new AbortController();
    const merged = merging.merge(await job(), async () => "never", stop.signal);
    const reason = new Error("the lease is lost");
    stop.abort(reason);
    await expect(merged).rejects.toBe(reason);
  });
});

/** Stores the single output block of a merge and returns its metadata. */
async function storeOne(store: FilesystemObjectStore, merged: Merged): Promise<BlockMeta> {
  if (merged.type !== "merged") throw new Error(`not merged: ${merged.type}`);
  const [{ meta, content }] = merged.outputs as [MergedOutput];
  if (content.type !== "memory") throw new Error("in a file");
  await store.put(blockObjectKey(meta), content.bytes, {}, signal);
  return meta;
}
