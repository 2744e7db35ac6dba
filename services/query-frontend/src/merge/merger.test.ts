import { DataLossError } from "@hearth/errors";
import { systemClock } from "@hearth/runtime";
import { MetricRegistry } from "@hearth/telemetry";
import { encodedTree } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { encodedColumns } from "../../test/answers.ts";
import { AnswerWarnings } from "../answer-warnings.ts";
import { queryFrontendMetrics } from "../metrics.ts";
import { type MergeCall, Merger } from "./merger.ts";

// These fixtures are functions because the merger takes ownership of its input, so every call needs
// fresh buffers.
const trees = (): Uint8Array[] => [encodedTree("main;a 5", "main;b 1"), encodedTree("main;a 2", "c 3")];
const columns = (): Uint8Array[] => [encodedColumns("main;a 5")];
const callOf = (tenant: string): MergeCall => ({
  tenants: [tenant],
  signal: new AbortController().signal,
  warnings: new AnswerWarnings(),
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
  goPgo: undefined,
  format: "binary",
} as const;

function newMerger(workerMergeBytes: number): Merger {
  const metrics = queryFrontendMetrics(new MetricRegistry());
  return new Merger(
    { workerMergeBytes, mergeWorkers: 1, queryTimeoutMs: 30_000, maxResponseBytes: 2 ** 30 },
    { clock: systemClock, metrics },
  );
}

describe("Merger", () => {
  it("returns the same result from a worker thread as from the main thread", async () => {
    await using here = newMerger(1e9);
    await using away = newMerger(0);
    const graph = { maxNodes: 2, format: "json" } as const;
    expect(Buffer.from(await away.flameGraph(trees(), graph, call))).toEqual(
      Buffer.from(await here.flameGraph(trees(), graph, call)),
    );
    expect(Buffer.from(await away.diff({ left: trees(), right: [] }, graph, call))).toEqual(
      Buffer.from(await here.diff({ left: trees(), right: [] }, graph, call)),
    );
    expect(Buffer.from(await away.tree(trees(), 2, call))).toEqual(
      Buffer.from(await here.tree(trees(), 2, call)),
    );
    expect(Buffer.from(await away.pprof(columns(), options, call))).toEqual(
      Buffer.from(await here.pprof(columns(), options, call)),
    );
  });

  it.each([
    { place: "on the main thread", workerMergeBytes: 1e9 },
    { place: "in a worker thread", workerMergeBytes: 0 },
  ])("reports damaged bytes $place", async ({ workerMergeBytes }) => {
    await using merger = newMerger(workerMergeBytes);
    await expect(merger.flameGraph([Uint8Array.of(9)], whole, call)).rejects.toThrow(DataLossError);
  });

  it("accepts tasks of one tenant when another has filled the queue", async () => {
    await using merger = newMerger(0);
    const merge = (tenant: string): Promise<Uint8Array> => merger.flameGraph(trees(), whole, callOf(tenant));
    const greedy = Array.from({ length: 17 }, () => merge("greedy"));
    await expect(merge("greedy")).rejects.toThrow("worker queue is full");
    expect(await merge("modest")).toEqual(await greedy[0]);
    await Promise.all(greedy);
  });

  it("can be closed twice", async () => {
    const merger = newMerger(0);
    await merger.flameGraph(trees(), whole, call);
    await merger[Symbol.asyncDispose]();
    await merger[Symbol.asyncDispose]();
    expect(merger).toBeInstanceOf(Merger);
  });
});
