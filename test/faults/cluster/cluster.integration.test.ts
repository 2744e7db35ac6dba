import { createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { fixtureFile, FIXTURES } from "@hearth/elf/testing";
import { ArrivalsService, ClusterService, ProcessState } from "@hearth/proto/hearth/v1";
import { S3TestServer } from "@hearth/testing";

import { Tenant } from "../../integration/deletion/deletion-client.ts";
import { LIST_BINARIES, nativeFrames, pushNative, uploadDebugInfo } from "../../support/native-binaries.ts";
import { listArrivals, sendInvalidUpload } from "../../support/arrivals.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { waitUntil } from "../../support/wait-until.ts";
import { Cluster, metricOf, mutualTlsFlags } from "./cluster.ts";
import { replayCoreCases } from "./core-cases.ts";
import { loadRoutes, routeOf } from "./routes.ts";
import { SteadyLoad } from "./steady-load.ts";

const TIMEOUT_MS = 300_000;
const routes = loadRoutes();

/**
 * A shorter version of `npm run suite -- cluster` that runs without a proxy and makes no assertions
 * about timing.
 */
describe("separate processes with mutual TLS", () => {
  const folder = temporaryFolder("cluster");
  let s3: S3TestServer;
  let cluster: Cluster;
  const urlOf = (path: string): string => cluster.members(routeOf(routes, path).service)[0]!.url;
  const frontend = () => createConnectTransport({ baseUrl: urlOf("/"), httpVersion: "1.1" });

  beforeAll(async () => {
    s3 = await S3TestServer.start();
    const flags = [
      ...s3.flags,
      ...mutualTlsFlags,
      // Adaptive placement gives a dataset more shards as its traffic grows. A unit size of one
      // byte makes every dataset look busy, so the placement changes during the tests.
      "-adaptive-placement.unit-size-bytes=1",
      "-adaptive-placement.placement-rules-update-interval=1s",
      // Use generous timeouts, so that a busy machine does not cause retries or dead letters. The
      // golden cases assume that neither occurs.
      "-distributor.push.timeout=60s",
      "-query-backend.client-timeout=120s",
      "-segment-writer.upload-timeout=50s",
      "-segment-writer.metadata-update-timeout=50s",
    ];
    cluster = await Cluster.start({ dir: folder.path, sizes: { "segment-writer": 2 }, flags });
  }, TIMEOUT_MS);

  afterAll(async () => {
    await cluster[Symbol.asyncDispose]();
    await s3[Symbol.asyncDispose]();
    folder.remove();
  });

  it(
    "return the expected responses for the core golden cases",
    async () => {
      expect(await replayCoreCases(urlOf)).toEqual([]);
    },
    TIMEOUT_MS,
  );

  it(
    "share debug information through the bucket",
    async () => {
      const client = { url: urlOf("/debuginfo.v1alpha1.DebuginfoService/Upload/abcd"), tenant: "ebpf" };
      const timeMs = Date.UTC(2026, 2, 2);
      await uploadDebugInfo(client, "abcd");
      await pushNative(client, { filename: "shop", buildId: "abcd", timeMs });
      const reader = new Tenant(urlOf(`/${LIST_BINARIES}`), "ebpf");
      expect(
        await reader.call(LIST_BINARIES, { serviceName: "native", start: timeMs, end: timeMs }),
      ).toMatchObject({ binaries: [{ buildId: "abcd", debugInfo: "DEBUG_INFO_STATE_UPLOADED" }] });
    },
    TIMEOUT_MS,
  );

  it(
    "index a debug file in one process, and name frames with it in another",
    async () => {
      const { buildId } = FIXTURES["c-gcc-fixed"]!;
      const client = { url: urlOf("/debuginfo.v1alpha1.DebuginfoService/Upload/abcd"), tenant: "native" };
      const timeMs = Date.UTC(2026, 2, 2);
      await pushNative(client, { filename: "shop", buildId, timeMs, address: 0x40_10_50 });
      await uploadDebugInfo(client, buildId, fixtureFile("c-gcc-fixed"));
      const reader = { ...client, url: urlOf("/querier.v1.QuerierService/SelectMergeStacktraces") };
      await waitUntil(async () => !(await nativeFrames(reader, timeMs)).includes("shop!0x401050"), {
        timeoutMs: 60_000,
        what: () => "names",
      });
      expect(await nativeFrames(reader, timeMs)).toEqual(["main", "checkout", "price_of", "scramble"]);
    },
    TIMEOUT_MS,
  );

  it(
    "show a distributor's arrivals through the query frontend, and only to their tenant",
    async () => {
      await sendInvalidUpload(urlOf("/ingest"), "arriving");
      const url = urlOf("/hearth.v1.ArrivalsService/ListArrivals");
      await waitUntil(async () => (await listArrivals(url, "arriving")).arrivals.length > 0, {
        timeoutMs: 60_000,
        what: () => "the arrival",
      });
      expect((await listArrivals(url, "another")).arrivals).toEqual([]);
    },
    TIMEOUT_MS,
  );

  it(
    "list each other, and combine their metrics",
    async () => {
      const client = createClient(ClusterService, frontend());
      const allAreReady = async (): Promise<boolean> =>
        (await client.listProcesses({})).processes.filter(({ state }) => state === ProcessState.READY)
          .length === 7;
      await waitUntil(allAreReady, { timeoutMs: 60_000, what: () => "seven ready processes" });
      const { points, current } = await client.getMetricHistory({});
      const keys = [
        "acceptedProfilesPerSecond",
        "receivedBytesPerSecond",
        "writesPerSecond",
        "blocks",
        "readsPerSecond",
      ] as const;
      expect(keys.filter((key) => [...points, current].some((point) => point?.[key]))).toEqual(keys);
    },
    TIMEOUT_MS,
  );

  it(
    "return each profile once while placement adapts and processes are replaced",
    async () => {
      await using load = SteadyLoad.start({ url: urlOf("/ingest"), queryUrl: urlOf("/") });
      const hasRules = async (): Promise<boolean> =>
        (await metricOf(cluster.members("distributor")[0]!, "pyroscope_adaptive_placement_rules")) > 0;
      await load.during("start", () =>
        waitUntil(hasRules, { timeoutMs: 60_000, what: () => "placement rules" }),
      );
      await load.during("kill", () =>
        Promise.all([
          cluster.restart("segment-writer", 0, "SIGKILL"),
          cluster.restart("distributor", 0, "SIGKILL"),
        ]),
      );
      await load.during("scale down", () => cluster.scale("segment-writer", 1));
      const { offenses, acknowledgedCount } = await load.finish();
      expect(offenses).toEqual([]);
      expect(acknowledgedCount).toBeGreaterThan(0);
    },
    TIMEOUT_MS,
  );

  it(
    "say which distributor is missing from the stream of arrivals",
    async () => {
      await cluster.members("distributor")[0]!.kill("SIGKILL");
      const stop = new AbortController();
      const options = { headers: { "x-scope-orgid": "arriving" }, signal: stop.signal };
      const stream = createClient(ArrivalsService, frontend()).watchArrivals({}, options);
      const { value } = await stream[Symbol.asyncIterator]().next();
      stop.abort();
      expect(value).toMatchObject({ missingDistributors: [{ address: expect.stringMatching(/:\d+$/) }] });
    },
    TIMEOUT_MS,
  );
});
