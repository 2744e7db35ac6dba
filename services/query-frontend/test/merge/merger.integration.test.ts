import { DataLossError } from "@hearth/errors";
import { type Clock, yieldToEventLoop, systemClock } from "@hearth/runtime";
import { MetricRegistry } from "@hearth/telemetry";
import { encodedTree } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { encodedColumns } from "../responses.ts";
import { QueryWarnings } from "../../src/query-context.ts";
import { PartialResults } from "../../src/partial-results.ts";
import { queryFrontendMetrics } from "../../src/metrics.ts";
import { type MergeCall, Merger } from "../../src/merge/merger.ts";

// These fixtures are functions because the merger takes ownership of its input, so every call needs
// fresh buffers.
const trees = (): Uint8Array[] => [encodedTree("main;a 5", "main;b 1"), encodedTree("main;a 2", "c 3")];
const columns = (): Uint8Array[] => [encodedColumns("main;a 5")];
const callOf = (tenant: string): MergeCall => ({
  tenants: [tenant],
  signal: new AbortController().signal,
  warnings: new QueryWarnings(),
});
const call = callOf("acme");
const whole = { maxNodes: 0, format: "binary" } as const;
const options = {
  header: {
    sampleType: "cpu",
    sampleUnit: "nanoseconds",
    periodType: "",
    periodUnit: "",
    period: 1n,
    timeNanos: 0n,
  },
  maxNodes: 0,
  aggregateCallees: false,
} as const;

function newMerger(workerMergeBytes: number, clock: Clock = systemClock): Merger {
  const metrics = queryFrontendMetrics(new MetricRegistry());
  return new Merger(
    { workerMergeBytes, mergeWorkers: 1, queryTimeoutMs: 30_000, maxResponseBytes: 2 ** 30 },
    { clock, metrics, partialResults: new PartialResults(Infinity) },
  );
}

describe("Merger", () => {
  it("returns the same result from a worker thread as from the main thread", async () => {
    await using here = newMerger(1e9);
    await using away = newMerger(0);
    const graph = { maxNodes: 2, format: "json" } as const;
    const merges = [
      (merger: Merger) => merger.run("flameGraph", { trees: trees(), ...graph }, call),
      (merger: Merger) => merger.run("diff", { left: trees(), right: [], ...graph }, call),
      (merger: Merger) => merger.run("tree", { trees: trees(), maxNodes: 2 }, call),
      (merger: Merger) => merger.run("pprof", { columns: columns(), options, format: "binary" }, call),
    ];
    for (const merge of merges)
      expect(Buffer.from(await merge(away))).toEqual(Buffer.from(await merge(here)));
  });

  it.each([
    { place: "on the main thread", workerMergeBytes: 1e9 },
    { place: "in a worker thread", workerMergeBytes: 0 },
  ])("reports corrupt bytes $place", async ({ workerMergeBytes }) => {
    await using merger = newMerger(workerMergeBytes);
    await expect(merger.run("flameGraph", { trees: [Uint8Array.of(9)], ...whole }, call)).rejects.toThrow(
      DataLossError,
    );
  });

  const deep = Array.from({ length: 300 }, (_, i) => `f${i}`);
  const leaves = Array.from({ length: 2000 }, (_, i) => `g${i % 50};g${Math.floor(i / 50)}`);
  const pprofOf = (merger: Merger, lines: string[]): Promise<Uint8Array> =>
    merger.run("pprof", { columns: [encodedColumns(...lines)], options, format: "binary" }, call);
  it.each([
    {
      name: "a small profile stays on the main thread",
      merge: (merger: Merger) =>
        pprofOf(
          merger,
          leaves.map((leaf) => `${leaf} 1`),
        ),
      threadCount: 0,
    },
    {
      name: "samples that share a deep stack go to a worker thread",
      merge: (merger: Merger) =>
        pprofOf(
          merger,
          leaves.map((leaf) => `${deep.join(";")};${leaf} 1`),
        ),
      threadCount: 1,
    },
    {
      name: "inlined calls below many callers go to a worker thread",
      merge: (merger: Merger) =>
        pprofOf(
          merger,
          leaves.map((leaf) => `${leaf};${deep.join("+")} 1`),
        ),
      threadCount: 1,
    },
    {
      name: "a tree that repeats a long name goes to a worker thread",
      merge: (merger: Merger) => {
        const tree = encodedTree(...deep.map((caller) => `${caller};${"x".repeat(10_000)} 1`));
        return merger.run("tree", { trees: [tree], maxNodes: 0 }, call);
      },
      threadCount: 1,
    },
  ])("$name", async ({ merge, threadCount }) => {
    await using merger = newMerger(2 ** 17);
    await merge(merger);
    expect(merger.threads.count).toBe(threadCount);
  });

  it("accepts tasks of one tenant when another has filled the queue", async () => {
    await using merger = newMerger(0);
    const merge = (tenant: string): Promise<Uint8Array> =>
      merger.run("flameGraph", { trees: trees(), ...whole }, callOf(tenant));
    const greedy = Array.from({ length: 17 }, () => merge("greedy"));
    await expect(merge("greedy")).rejects.toThrow("worker queue is full");
    expect(await merge("modest")).toEqual(await greedy[0]);
    await Promise.all(greedy);
  });

  it("lets other work and other tenants in between one tenant's merges on the main thread", async () => {
    let nowMs = 0;
    await using merger = newMerger(1e9, { ...systemClock, monotonicMs: () => (nowMs += 20) });
    const finished: string[] = [];
    const merge = async (tenant: string): Promise<void> => {
      await merger.run("flameGraph", { trees: trees(), ...whole }, callOf(tenant));
      finished.push(tenant);
    };
    const other = yieldToEventLoop().then(() => finished.push("other work"));
    await Promise.all([...Array.from({ length: 10 }, () => merge("greedy")), merge("modest"), other]);
    expect(finished.slice(0, 4)).toEqual(expect.arrayContaining(["modest", "other work"]));
  });

  it("can be closed twice", async () => {
    const merger = newMerger(0);
    await merger.run("flameGraph", { trees: trees(), ...whole }, call);
    await merger[Symbol.asyncDispose]();
    await merger[Symbol.asyncDispose]();
    expect(merger).toBeInstanceOf(Merger);
  });
});
