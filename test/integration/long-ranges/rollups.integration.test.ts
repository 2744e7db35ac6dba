import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { QuerierService } from "@hearth/proto/querier/v1";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";
import { afterAll, expect, it } from "@jest/globals";

import { Tenant } from "../deletion/deletion-client.ts";
import { goldenFlags, longPushTimeouts, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { TraceCollector } from "../../support/trace-collector.ts";
import { waitUntil } from "../../support/wait-until.ts";
import { EXACT, explained, FIRST_MS, nodesOfGraph } from "./fleet.ts";
import { querierRequestOf } from "./model.ts";

const TIMEOUT_MS = 180_000;
const QUICK = `metastore:\n  levels:\n${"    - { maxblocks: 20, maxage: 1s }\n".repeat(3)}`;
const FLAGS = [
  ...goldenFlags,
  ...longPushTimeouts,
  "-compaction-worker.start-delay=0s",
  "-compaction-worker.job-poll-interval=200ms",
  "-metastore.compaction-lone-block-age=1s",
  "-metastore.compaction-rollup-min-size=1",
  "-metastore.index.cleanup-interval=1s",
  "-querier.time-budget=1ms",
];
/** Each profile has this many stacks with one sample of 10 ms, which exceeds the budget. */
const STACKS = 5000;
const RANGE = { startMs: FIRST_MS + 30 * MINUTE_MS, endMs: FIRST_MS + 3 * HOUR_MS };

const folder = temporaryFolder("rollups");
afterAll(() => folder.remove());

it(
  "a server builds rollups, and sees late profiles and deletions at once",
  async () => {
    await using collector = await TraceCollector.start();
    {
      const config = join(folder.path, "quick.yaml");
      writeFileSync(config, QUICK);
      const env = { OTEL_EXPORTER_OTLP_ENDPOINT: collector.endpoint };
      await using server = await ServerProcess.start({
        dir: folder.path,
        flags: [...FLAGS, `-config.file=${config}`],
        env,
      });
      const { url } = server;
      await Promise.all([10, 40, 70, 100, 130].map((minute) => push(url, "a", minute)));
      const isRolledUp = async () => (await graphOf(url)).read.includes("rollups");
      await waitUntil(isRolledUp, { timeoutMs: TIMEOUT_MS / 2, what: () => "a query that reads a rollup" });
      expect(await graphOf(url)).toMatchObject({ result: 4, warning: expect.stringContaining("estimate") });
      expect(await graphOf(url, EXACT)).toMatchObject({ result: 4, warning: "" });

      await push(url, "b", 90);
      expect((await graphOf(url)).result).toBe(5);
      // A single segment would wait a minute for its merge.
      await push(url, "b", 91);
      await waitUntil(isRolledUp, {
        timeoutMs: TIMEOUT_MS / 2,
        what: () => "a rollup with the late profiles",
      });
      expect((await graphOf(url)).result).toBe(6);
      await new Tenant(url, "acme").delete({ selector: '{pod="a"}', reason: "test" });
      expect((await graphOf(url)).result).toBe(2);
    }
    expect(collector.spans.map(({ name }) => name)).toEqual(
      expect.arrayContaining(["query.plan", "query.read"]),
    );
  },
  TIMEOUT_MS,
);

async function push(url: string, pod: string, minute: number): Promise<void> {
  const from = FIRST_MS / 1000 + 60 * minute;
  const body = Array.from({ length: STACKS }, (_, i) => `main;f${minute};g${i};h 1\n`).join("");
  const request = { method: "POST", headers: { "x-scope-orgid": "acme" }, body };
  expect(
    (await fetch(`${url}/ingest?name=shop{pod=${pod}}&from=${from}&until=${from + 10}`, request)).status,
  ).toBe(200);
}

/** The result is the graph's total, as a number of profiles. */
function graphOf(baseUrl: string, headers = {}) {
  const querier = createClient(QuerierService, createConnectTransport({ baseUrl, httpVersion: "1.1" }));
  const request = querierRequestOf({ range: RANGE, labels: {} }, 10);
  return explained(
    async (options) =>
      nodesOfGraph((await querier.selectMergeStacktraces(request, options)).flamegraph!).get("")! /
      (STACKS * 1e7),
    { "x-scope-orgid": "acme", ...headers },
  );
}
