/** Builds the Go program in `program/`, and reads back what Hearth has stored about it. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

import { createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { ScrapeService, type ListScrapeTargetsResponse } from "@hearth/proto/hearth/v1";
import { QuerierService } from "@hearth/proto/querier/v1";
import { TimeSeriesAggregationType } from "@hearth/proto/types/v1";
import { systemClock } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";

import { cleanEnvironment } from "../../support/clean-environment.ts";

export const BLOCK_BYTES = 4096;
/** `main.steadily` allocates at most one block in this time. */
export const STEADY_PERIOD_MS = 20;
export const ALLOC_SPACE = "memory:alloc_space:bytes:space:bytes";
export const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";

/** Returns the path of the program, which is linked statically so that it also runs in a pod. */
export async function buildAllocator(folder: string, env: NodeJS.ProcessEnv = {}): Promise<string> {
  const path = join(folder, "allocator");
  await promisify(execFile)("go", ["build", "-buildvcs=false", "-o", path, "."], {
    cwd: join(import.meta.dirname, "program"),
    env: { ...cleanEnvironment(), CGO_ENABLED: "0", ...env },
  });
  return path;
}

export class Reader {
  readonly #querier;
  readonly #scrape;
  readonly #call: { headers: Record<string, string> };

  constructor(baseUrl: string, headers: Record<string, string> = {}) {
    const transport = createConnectTransport({ baseUrl, httpVersion: "1.1" });
    this.#querier = createClient(QuerierService, transport);
    this.#scrape = createClient(ScrapeService, transport);
    this.#call = { headers };
  }

  targets(): Promise<ListScrapeTargetsResponse> {
    return this.#scrape.listScrapeTargets({}, this.#call);
  }

  async labelValues(name: string, selector = "{}"): Promise<string[]> {
    return (await this.#querier.labelValues({ ...lastHour(), name, matchers: [selector] }, this.#call)).names;
  }

  /** Returns the stored bytes that a function has allocated itself. */
  async allocatedBy(name: string, labelSelector: string, range = lastHour()): Promise<number> {
    const query = { ...range, profileTypeID: ALLOC_SPACE, labelSelector };
    const { flamegraph } = await this.#querier.selectMergeStacktraces(query, this.#call);
    let sum = 0;
    // A level has four numbers for each frame: offset, total, self and the index of the name.
    for (const { values } of flamegraph?.levels ?? []) {
      for (let at = 0; at < values.length; at += 4)
        if (flamegraph?.names[Number(values[at + 3])] === name) sum += Number(values[at + 2]);
    }
    return sum;
  }

  /** Returns the end of each second in which a profile of this type is stored, in Unix ms. */
  async times(profileTypeID: string, labelSelector: string): Promise<number[]> {
    const query = {
      ...lastHour(),
      profileTypeID,
      labelSelector,
      step: 1,
      aggregation: TimeSeriesAggregationType.SUM,
    };
    const { series } = await this.#querier.selectSeries(query, this.#call);
    return series.flatMap(({ points }) => points.map(({ timestamp }) => Number(timestamp)));
  }

  /** Returns the sum of the profiles of this type, as Grafana would show it. */
  async total(profileTypeID: string, labelSelector: string, endMs: number): Promise<number> {
    const query = { ...lastHour(), end: BigInt(endMs), profileTypeID, labelSelector };
    return Number((await this.#querier.selectMergeStacktraces(query, this.#call)).flamegraph?.total);
  }

  /** Returns how many blocks of `main.steadily` are stored for each scrape. */
  async steadyBlocks(selector: string): Promise<{ timeMs: number; count: number }[]> {
    const scrapes = [];
    for (const timeMs of await this.times(ALLOC_SPACE, selector)) {
      const range = { start: BigInt(timeMs - 999), end: BigInt(timeMs) };
      scrapes.push({
        timeMs,
        count: (await this.allocatedBy("main.steadily", selector, range)) / BLOCK_BYTES,
      });
    }
    return scrapes;
  }
}

function lastHour(): { start: bigint; end: bigint } {
  const endMs = Math.ceil(systemClock.nowMs() / 1000) * 1000;
  return { start: BigInt(endMs - HOUR_MS), end: BigInt(endMs) };
}
