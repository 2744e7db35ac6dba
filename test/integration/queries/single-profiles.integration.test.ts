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
/** These take 2 s and 0.5 s of CPU time, in the profiles that begin at the seconds 15 and 30. */
const EXPORTS = { slow: "3".repeat(16), fast: "4".repeat(16), slowTrace: "3".repeat(32) };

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
    push("export{}", 0, [{ stack: USERS, values: [3e9] }]),
    push("export{}", 15, [
      { stack: USERS, values: [3e9] },
      {
        stack: ORDERS,
        values: [2e9],
        labels: { span_id: EXPORTS.slow, trace_id: EXPORTS.slowTrace, span_name: "csv" },
      },
    ]),
    push("export{}", 30, [
      { stack: USERS, values: [3e9] },
      { stack: ORDERS, values: [5e8], labels: { span_id: EXPORTS.fast, span_name: "csv" } },
    ]),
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

describe("a span or trace", () => {
  const slow = `{span_id="${EXPORTS.slow}"}`;
  const during = (from: number, to: number) => ({
    start: BigInt(START_MS + from * 1000),
    end: BigInt(START_MS + to * 1000),
  });

  describe.each([slow, `{trace_id="${EXPORTS.slowTrace}"}`])("%s", (labelSelector) => {
    it.each([
      { from: -60, to: 120, want: 2e9 },
      { from: 21, to: 24, want: 2e9 },
      { from: 0, to: 16, want: 2e9 },
      { from: 29, to: 60, want: 2e9 },
      { from: 0, to: 15, want: 0 },
      { from: 30, to: 60, want: 0 },
    ])("costs $want in every view from second $from to $to", async ({ from, to, want }) => {
      const side = { labelSelector, ...during(from, to) };
      const request = { ...side, profileTypeId: CPU };
      const { profileTypes, labels } = await client.getLabelTotals(request);
      const history = await client.getFunctionHistory({ ...request, functionNames: ["serve"], stepMs: 100n });
      const { versions } = await client.getLineCosts({ ...request, functionName: "serve" });
      const compared = await client.compareProfiles({
        profileTypeId: CPU,
        a: side,
        b: { ...RANGE, labelSelector },
      });
      const views = {
        graph: (await client.analyzeProfile(request)).total,
        total: profileTypes[0]?.total ?? 0,
        level: profileTypes[0]?.level ?? 0,
        label: labels.find(({ name }) => name === "span_name")?.values[0]?.level ?? 0,
        history: history.functions[0]!.total,
        point: Math.max(0, ...history.totalPoints),
        lines: versions[0]?.functionTotal ?? 0,
        list: (await client.listProfiles(request)).profiles[0]?.value ?? 0,
        comparedTotal: compared.a!.total,
        comparedLevel: compared.a!.level,
      };
      expect(Object.entries(views).filter(([, value]) => value !== want)).toEqual([]);
    });
  });

  it("counts in only one window of a recording rule", async () => {
    const request = { profileTypeId: CPU, labelSelectors: [slow] };
    const windows = await Promise.all(
      [during(0, 20), during(20, 40)].map((range) => client.getGroupTotals({ ...request, ...range })),
    );
    expect(windows.map(({ groups }) => groups[0]?.total ?? 0)).toEqual([2e9, 0]);
  });

  it("has no peak", async () => {
    await expect(client.explainPeak({ ...RANGE, profileTypeId: CPU, labelSelector: slow })).rejects.toThrow(
      "a span or trace has no peak",
    );
  });

  it.each([
    { name: "top_functions", input: { selector: slow }, want: "2.00 s" },
    { name: "function_detail", input: { selector: slow, function: "serve" }, want: "Total 2.00 s" },
    { name: "break_down", input: { selector: slow, label: "span_name" }, want: "2.00 s" },
    { name: "compare", input: { a: `{span_id="${EXPORTS.fast}"}`, b: slow }, want: "from 0.5 s to 2 s" },
    { name: "compare", input: { a: '{span_name=""}', b: slow }, want: "from 3 s to 2 s" },
  ])("is stated in seconds by the tool $name: $want", async ({ name, input, want }) => {
    const [from, to] = [21, 36].map((second) => new Date(START_MS + second * 1000).toISOString());
    const params = { name, arguments: { service: "export", from, to, ...input } };
    const response = await fetch(`${server.url}/mcp`, {
      method: "POST",
      headers: { "content-type": "application/json", accept: "application/json, text/event-stream" },
      body: JSON.stringify({ jsonrpc: "2.0", id: 1, method: "tools/call", params }),
    });
    const text = await response.text();
    expect(text).toContain(want);
    expect(text).not.toMatch(/\bcores?\b|per second/u);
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
