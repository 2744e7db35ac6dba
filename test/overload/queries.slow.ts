import { gzipSync } from "node:zlib";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { systemClock } from "@hearth/runtime";
import { buildPprof } from "@hearth/testing";

import { ALL_LABEL_VALUES, goldenFlags } from "../support/server-process.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { waitUntil } from "../support/wait-until.ts";
import { WatchedServer } from "./watch.ts";

/** A generous timeout to allow for a busy machine. On an idle machine, a few seconds are enough. */
const TIMEOUT_MS = 180_000;
const TYPE = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const SERVICE = '{service_name="many"}';
/** The number of distinct values that the label `k` has in the test profile. */
const VALUES = 16_000;

/**
 * How long the main thread may be blocked, in units of a reference workload that takes about 50 ms.
 * The limit leaves room for code that has not been JIT-compiled yet. For comparison, past bugs
 * blocked the thread for 10 to 500 units.
 */
const MAX_BLOCK = 2;
const MAX_MEMORY_GROWTH = 3;

const nowMs = systemClock.nowMs();
const range = { start: String(nowMs - 3_600_000), end: String(nowMs + 60_000) };
const profiles = { ...range, profileTypeID: TYPE, labelSelector: SERVICE };

interface Response {
  readonly status: number;
  readonly text: string;
}

/**
 * In these tests, one client sends the most expensive queries that the limits allow, and we check
 * that other clients are unaffected.
 */
describe("while one client sends expensive queries, others are still served", () => {
  const folder = temporaryFolder("overload-queries");
  let server: WatchedServer;

  beforeAll(async () => {
    server = await WatchedServer.start({ dir: folder.path, flags: [...goldenFlags, ALL_LABEL_VALUES] });
    const body = manyValues();
    // This large push may time out on a busy machine, so we retry until it succeeds. Retrying is
    // safe because the server deduplicates profiles.
    const isStored = async () => (await send("/ingest?name=many&format=pprof", body)).status === 200;
    await Promise.all(
      Array.from({ length: 20 }, (_, n) =>
        send(`/ingest?name=${"a".repeat(1000)}${n}&format=pprof`, small()),
      ),
    );
    await send("/ingest?name=pairs&format=pprof", longCallPairs());
    await waitUntil(isStored, { timeoutMs: TIMEOUT_MS, what: () => `storing the profile\n${server.logs}` });
  }, TIMEOUT_MS);

  afterAll(async () => {
    await server[Symbol.asyncDispose]();
    folder.remove();
  });

  async function send(path: string, body?: Uint8Array<ArrayBuffer>, tenant = "greedy"): Promise<Response> {
    const headers = { "x-scope-orgid": tenant, "content-type": "application/json" };
    const request = body ? { method: "POST", headers, body } : { headers };
    const response = await fetch(`${server.url}${path}`, request);
    return { status: response.status, text: await response.text() };
  }

  const call = (path: string, request: object, tenant?: string) =>
    send(path, new TextEncoder().encode(JSON.stringify(request)), tenant);
  const querier = (method: string, request: object) => call(`/querier.v1.QuerierService/${method}`, request);
  const analysis = (method: string, request: object, tenant?: string) =>
    call(`/hearth.v1.AnalysisService/${method}`, { ...range, profileTypeId: TYPE, ...request }, tenant);
  const adHoc = (method: string, request: object, tenant?: string) =>
    call(`/adhocprofiles.v1.AdHocProfileService/${method}`, request, tenant);
  const upload = (file: Uint8Array | string, tenant?: string) =>
    adHoc("Upload", { name: "file", profile: gzipSync(file).toString("base64") }, tenant);
  const render = (parameters: string) =>
    send(`/pyroscope/render?query=${encodeURIComponent(TYPE + SERVICE)}&from=now-1h&${parameters}`);
  const labelNames = (...matchers: readonly string[]) =>
    querier("LabelNames", { ...range, matchers: [`{${matchers.join()}}`] });

  it.each([
    {
      name: "regular expressions that expand to 600,000 instructions",
      attack: () =>
        labelNames(...Array.from({ length: 10 }, (_, n) => `a=~"${"(.{0,1000}b)".repeat(300)}${n}"`)),
      want: { status: 400, text: "the limit is 10000" },
    },
    {
      name: "a list of 100,000 names in a regular expression",
      attack: () => labelNames(`a=~"${Array.from({ length: 100_000 }, (_, n) => n).join("|")}"`),
      want: { status: 400, text: "the limit is 262144" },
    },
    {
      name: "16 MiB of JSON for an unknown path",
      attack: () => send("/none", Buffer.alloc(16 * 2 ** 20, "[{},")),
      want: { status: 404, text: "not found" },
    },
    {
      name: "40,000 matchers",
      attack: () => labelNames(...Array.from({ length: 40_000 }, () => 'a!="b"')),
      want: { status: 400, text: "the limit is 100 per request" },
    },
    {
      name: "a timeline for each value of a label",
      attack: () => render("groupBy=k"),
      want: { status: 200, text: '"value-15999":' },
    },
    {
      name: "a graph of a million nodes",
      attack: () => render("format=dot&max-nodes=1000000"),
      want: { status: 400, text: "too many nodes for the format dot" },
    },
    {
      name: "a time series for each value of a label",
      attack: () => querier("SelectSeries", { ...profiles, step: 15, groupBy: ["k"] }),
      want: { status: 200, text: '"value-15999"' },
    },
    {
      name: "all labels of all series",
      attack: () => querier("Series", { ...range, matchers: [SERVICE] }),
      want: { status: 200, text: '"value-15999"' },
    },
    {
      name: "long service names matched by a regular expression with many .*",
      attack: () => labelNames(`service_name=~"${"(.*a)".repeat(800)}"`),
      want: { status: 400, text: "against the label values in its time range takes too long" },
    },
    {
      name: "all values of a label",
      attack: () => querier("LabelValues", { ...range, matchers: [SERVICE], name: "k" }),
      want: { status: 200, text: '"value-15999"' },
    },
    {
      name: "a heatmap with exemplars for each value of a label, requested with GET",
      attack() {
        const types = {
          queryType: "HEATMAP_QUERY_TYPE_INDIVIDUAL",
          exemplarType: "EXEMPLAR_TYPE_INDIVIDUAL",
        };
        const message = encodeURIComponent(
          JSON.stringify({ ...profiles, ...types, step: 15, groupBy: ["k"] }),
        );
        return send(`/querier.v1.QuerierService/SelectHeatmap?encoding=json&message=${message}`);
      },
      want: { status: 200, text: '"value-15999"' },
    },
    {
      name: "the totals of all values of a label",
      attack: () => analysis("GetLabelTotals", { maxValues: 10_000 }),
      want: { status: 200, text: '"value-15999"' },
    },
    {
      name: "the history of all time",
      attack: () => analysis("GetFunctionHistory", { start: "1", end: String(2n ** 63n - 1n) }),
      want: { status: 200, text: '"totalPoints"' },
    },
    {
      name: "the changes of all time",
      attack: () => analysis("ListChanges", { start: "1", end: String(2n ** 63n - 1n), includePoints: true }),
      want: { status: 200, text: '"stepMs"' },
    },
    {
      name: "call pairs that repeat long names",
      attack: () => analysis("AnalyzeProfile", { labelSelector: '{service_name="pairs"}' }),
      want: { status: 400, text: "-query-frontend.max-response-size" },
    },
    {
      name: "an analysis of 3,000 tenants",
      attack: () =>
        analysis("AnalyzeProfile", {}, Array.from({ length: 3000 }, (_, n) => n.toString(36)).join("|")),
      want: { status: 200, text: '"total":0' },
    },
    {
      name: "an ad hoc file with 4 MB of sample types",
      attack() {
        const sampleTypes = Array.from(
          { length: 1000 },
          (_, n) => [`${n}`.padEnd(4000, "\u0001"), ""] as const,
        );
        return upload(buildPprof({ sampleTypes, samples: [] }));
      },
      want: { status: 400, text: "more than 65536 characters" },
    },
    {
      name: "an ad hoc file with the largest flame graph",
      attack: () =>
        upload(Array.from({ length: 1900 }, (_, n) => `main;${n}${'é"'.repeat(1300)} 1\n`).join("")),
      want: { status: 200, text: "flamebearerProfile" },
    },
    {
      name: "an ad hoc ID of a megabyte",
      attack: () => adHoc("Get", { id: "a".repeat(2 ** 20) }),
      want: { status: 400, text: "the request for Get is too large" },
    },
    {
      name: "50 reads of the largest settings",
      async attack() {
        await call("/settings.v1.SettingsService/Set", {
          setting: { name: "a", value: "x".repeat(1_000_000) },
        });
        return atOnce(50, () => call("/settings.v1.SettingsService/Get", {}));
      },
      want: { status: 200, text: '"name":"a"' },
    },
    {
      name: "30 calls each for arrivals, limits and processes",
      async attack() {
        for (const path of ["/hearth.v1.ArrivalsService/ListArrivals", "/hearth.v1.LimitsService/GetLimits"])
          expect(await atOnce(30, () => call(path, {}))).toMatchObject({ status: 200 });
        return atOnce(30, () => call("/hearth.v1.ClusterService/ListProcesses", {}));
      },
      want: { status: 200, text: '"processes"' },
    },
  ])(
    "$name",
    async ({ attack, want }) => {
      const { result, longestBlock, memoryGrowth } = await server.duringCalmest(MAX_BLOCK, attack);
      expect(result).toEqual({ status: want.status, text: expect.stringContaining(want.text) });
      expect(longestBlock).toBeLessThan(MAX_BLOCK);
      expect(memoryGrowth).toBeLessThan(MAX_MEMORY_GROWTH);
    },
    TIMEOUT_MS,
  );

  it(
    "a queue of ad hoc files does not hold up the file of another tenant",
    async () => {
      const idOf = ({ text }: Response) => ({ id: (JSON.parse(text) as { id: string }).id });
      const [slow, quick] = [
        idOf(await upload("a;b 1\n".repeat(100_000))),
        idOf(await upload("a 1\n", "modest")),
      ];
      let doneCount = 0;
      const queue = Array.from({ length: 20 }, () => adHoc("Get", slow).finally(() => doneCount++));
      await Promise.race(queue);
      expect((await adHoc("Get", quick, "modest")).status).toBe(200);
      expect(doneCount).toBeLessThan(15);
      expect(new Set((await Promise.all(queue)).map(({ status }) => status))).toEqual(new Set([200]));
    },
    TIMEOUT_MS,
  );
});

/** Sends a request many times at once, and returns the response with the highest status. */
async function atOnce(count: number, request: () => Promise<Response>): Promise<Response> {
  const responses = await Promise.all(Array.from({ length: count }, request));
  return responses.reduce((worst, next) => (next.status > worst.status ? next : worst));
}

/** Returns a profile in which each of 20 own functions calls each of 20 library functions. */
function longCallPairs(): Uint8Array<ArrayBuffer> {
  const name = (text: string) => text.padEnd(60_000, "\u0001");
  return profileOf(
    Array.from({ length: 400 }, (_, n) => ({
      stack: [name(`fmt.F${n % 20}`), name(`main.f${Math.floor(n / 20)}`)],
      values: [1],
    })),
  );
}

function small(): Uint8Array<ArrayBuffer> {
  return profileOf([{ stack: ["work", "main"], values: [1] }]);
}

function manyValues(): Uint8Array<ArrayBuffer> {
  return profileOf(
    Array.from({ length: VALUES }, (_, n) => ({
      stack: ["work", "main"],
      values: [n + 1],
      labels: { k: `value-${n}` },
    })),
  );
}

function profileOf(samples: Parameters<typeof buildPprof>[0]["samples"]): Uint8Array<ArrayBuffer> {
  const profile = buildPprof({
    sampleTypes: [["cpu", "nanoseconds"]],
    periodType: ["cpu", "nanoseconds"],
    period: 1,
    timeNanos: BigInt(nowMs) * 1_000_000n,
    samples,
  });
  return new Uint8Array(profile);
}
