// Pushes profiles with spans to a real server, and finds them again through Hearth's own API.
import { createClient, type Client } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { AnalysisService } from "@hearth/proto/hearth/v1";
import { QuerierService } from "@hearth/proto/querier/v1";
import { buildPprof, type SampleSketch } from "@hearth/testing";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { goldenFlags, longPushTimeouts, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const START_MS = 1_772_445_600_000;
const RANGE = { start: BigInt(START_MS), end: BigInt(START_MS + 60_000) };
const TRACE = "4bf92f3577b34da6a3ce929d0e0e4736";
const SPANS = { checkout: "00f067aa0ba902b7", legacy: "1111111111111111", job: "abcdefabcdefabcd" };

const python = (file: string, name: string) => ({ name, file, line: 7 });
const ORDERS = [python("/app/orders.py", "load"), python("/app/main.py", "serve")];
const USERS = [python("/app/users.py", "load"), python("/app/main.py", "serve")];

const folder = temporaryFolder("single-profiles");
let server: ServerProcess;
let client: Client<typeof AnalysisService>;
let querier: Client<typeof QuerierService>;

beforeAll(async () => {
  const flags = [...goldenFlags, ...longPushTimeouts, "-auth.multitenancy-enabled=false"];
  server = await ServerProcess.start({ dir: folder.path, flags });
  const transport = createConnectTransport({ baseUrl: server.url, httpVersion: "1.1" });
  [client, querier] = [createClient(AnalysisService, transport), createClient(QuerierService, transport)];
  await Promise.all([
    push("shop{pod=a}", 0, [
      { stack: ORDERS, values: [30], labels: { span_id: SPANS.checkout, trace_id: TRACE, span_name: "buy" } },
      { stack: USERS, values: [5] },
    ]),
    push("shop{pod=a}", 15, [
      { stack: ORDERS, values: [20], labels: { span_id: SPANS.checkout, trace_id: TRACE, span_name: "buy" } },
      { stack: USERS, values: [7], labels: { profile_id: SPANS.legacy } },
    ]),
    push("shop{pod=b}", 15, [{ stack: USERS, values: [100] }]),
    push("stock{}", 15, [
      { stack: USERS, values: [9], labels: { span_id: "2".repeat(16), trace_id: TRACE } },
    ]),
    push(`batch{span_id=${SPANS.job}}`, 30, [{ stack: USERS, values: [3] }]),
  ]);
}, 120_000);

afterAll(async () => {
  await server[Symbol.asyncDispose]();
  folder.remove();
});

describe("ListProfiles", () => {
  it("lists the profiles behind a point, and each ID opens its profile", async () => {
    const shop = { profileTypeId: CPU, labelSelector: '{service_name="shop"}' };
    const point = { start: RANGE.start + 15_000n, end: RANGE.start + 30_000n };
    const { profiles } = await client.listProfiles({ ...shop, ...point });
    expect(profiles).toMatchObject([
      { value: 100, timeMs: START_MS + 15_000, labels: { pod: "b" } },
      { value: 27, timeMs: START_MS + 15_000, labels: { pod: "a" } },
    ]);
    for (const { profileId, value } of profiles) {
      const byFilter = await client.analyzeProfile({
        ...shop,
        ...RANGE,
        filter: { profileIds: [profileId] },
      });
      const labelSelector = `{profile_id="${profileId}"}`;
      const bySelector = await client.analyzeProfile({ ...shop, ...RANGE, labelSelector });
      expect([byFilter.total, bySelector.total]).toEqual([value, value]);
    }
  });

  it.each([
    { name: "a span in two profiles", filter: { spanIds: [SPANS.checkout] }, want: ["shop 30", "shop 20"] },
    {
      name: "a trace in two services",
      filter: { traceIds: [TRACE] },
      want: ["shop 30", "shop 20", "stock 9"],
    },
    { name: "an ID in capitals", filter: { spanIds: [SPANS.job.toUpperCase()] }, want: ["batch 3"] },
    { name: "a span sent as profile_id", filter: { spanIds: [SPANS.legacy] }, want: ["shop 7"] },
    { name: "no span of another trace", filter: { spanIds: [SPANS.legacy], traceIds: [TRACE] }, want: [] },
    { name: "no samples without a span", filter: { spanIds: ["0".repeat(16)] }, want: [] },
  ])("finds $name without a service or a type", async ({ filter, want }) => {
    const { profiles } = await client.listProfiles({ ...RANGE, filter });
    expect(profiles.map(({ labels, value }) => `${labels["service_name"]} ${value}`)).toEqual(want);
    expect(profiles.map(({ profileTypeId }) => profileTypeId)).toEqual(want.map(() => CPU));
  });
});

describe("an ID in a label selector", () => {
  it.each([
    [`{span_id="${SPANS.checkout}"}`, 50],
    [`{trace_id="${TRACE}"}`, 59],
    [`{trace_id="${TRACE}", service_name="stock"}`, 9],
    [`{profile_id="${SPANS.legacy}"}`, 7],
    [`{span_id="${SPANS.job}"}`, 3],
    [`{span_id="${SPANS.checkout}", span_id="${SPANS.legacy}"}`, 0],
  ])("%s selects samples worth %d", async (labelSelector, want) => {
    const request = { ...RANGE, profileTypeId: CPU, labelSelector };
    const { profileTypes } = await client.getLabelTotals(request);
    const { functions } = await client.getFunctionHistory({ ...request, functionNames: ["serve"] });
    const { profiles } = await client.listProfiles(request);
    expect({
      analysis: (await client.analyzeProfile(request)).total,
      labels: profileTypes[0]?.total ?? 0,
      history: functions[0]!.total,
      profiles: profiles.reduce((sum, { value }) => sum + value, 0),
    }).toEqual({ analysis: want, labels: want, history: want, profiles: want });
  });

  it("is an ordinary label in Pyroscope's API", async () => {
    const request = { ...RANGE, profileTypeID: CPU, labelSelector: `{span_id="${SPANS.checkout}"}` };
    expect((await querier.selectMergeStacktraces(request)).flamegraph?.total).toBe(0n);
  });
});

it("tells functions of the same name apart by the names that AnalyzeProfile gives them", async () => {
  const request = { ...RANGE, profileTypeId: CPU, labelSelector: '{service_name="shop"}' };
  const { functions } = await client.analyzeProfile(request);
  const names = functions.map(({ name }) => name).filter((name) => name.includes("load"));
  const history = await client.getFunctionHistory({ ...request, functionNames: [...names, "load"] });
  expect(history.functions.map(({ total }) => total)).toEqual([112, 50, 162]);
  const filter = { withoutFunctions: names.slice(0, 1) };
  expect((await client.analyzeProfile({ ...request, filter })).total).toBe(50);
});

async function push(name: string, seconds: number, samples: readonly SampleSketch[]): Promise<void> {
  const timeMs = START_MS + seconds * 1000;
  const body = buildPprof({
    sampleTypes: [["cpu", "nanoseconds"]],
    periodType: ["cpu", "nanoseconds"],
    period: 1,
    timeNanos: BigInt(timeMs) * 1_000_000n,
    durationNanos: 15e9,
    samples,
  });
  const query = new URLSearchParams({ name, format: "pprof", from: String(timeMs / 1000) });
  const response = await fetch(`${server.url}/ingest?${query.toString()}`, { method: "POST", body });
  expect(`${response.status} ${await response.text()}`).toMatch(/^200/u);
}
