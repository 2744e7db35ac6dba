// Pushes the live heaps of several senders to a real server, and reads them under both of their IDs.
import { createClient, type Client } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { AnalysisService } from "@hearth/proto/hearth/v1";
import { PusherService } from "@hearth/proto/push/v1";
import { QuerierService } from "@hearth/proto/querier/v1";
import { buildPprof } from "@hearth/testing";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { grafanaDividesByStep } from "../../interop/clients/calibration/grafana-rule.ts";
import { goldenFlags, longPushTimeouts, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const COMMON = "memory:inuse_space:bytes:space:bytes";
const NODE = "memory:inuse_space:bytes:inuse_space:bytes";
const DOTNET = "process_cpu:inuse_space:bytes:cpu:nanoseconds";
const FOLDED = "memory:inuse_space:bytes::";
const JAVA = "memory:live_bytes:bytes:objects:count";
/** Each service holds a different power of ten, so a total shows which were counted how often. */
const SERVICES = [
  ["go", COMMON, 1],
  ["node", NODE, 10],
  ["dotnet", DOTNET, 100],
  ["folded", FOLDED, 1000],
  ["java", JAVA, 10_000],
] as const;
const START_MS = 1_772_445_600_000;
const RANGE = { start: BigInt(START_MS), end: BigInt(START_MS + 600_000) };

const folder = temporaryFolder("live-heaps");
let server: ServerProcess;
let analysis: Client<typeof AnalysisService>;
let querier: Client<typeof QuerierService>;

beforeAll(async () => {
  const flags = [...goldenFlags, ...longPushTimeouts, "-auth.multitenancy-enabled=false"];
  server = await ServerProcess.start({ dir: folder.path, flags });
  const transport = createConnectTransport({ baseUrl: server.url, httpVersion: "1.1" });
  [analysis, querier] = [createClient(AnalysisService, transport), createClient(QuerierService, transport)];
  await createClient(PusherService, transport).push({ series: SERVICES.map(everyMinute) });
}, 120_000);

afterAll(async () => {
  await server[Symbol.asyncDispose]();
  folder.remove();
});

describe("a live heap", () => {
  it.each(SERVICES.slice(0, -1))("of %s is steady in Grafana at any zoom", async (service, _, bytes) => {
    const selection = { profileTypeID: COMMON, labelSelector: `{service_name="${service}"}` };
    const range = { start: RANGE.start + 300_000n, end: RANGE.start + 540_000n };
    for (const step of [15, 60, 120]) {
      const { series } = await querier.selectSeries({ ...selection, ...range, step });
      const drawn = series[0]!.points.map(({ value }) => value / (grafanaDividesByStep(COMMON) ? step : 1));
      expect(new Set(drawn)).toEqual(new Set([bytes]));
    }
  });

  it.each([
    [COMMON, "{}", 1111],
    [NODE, "{}", 10],
    [DOTNET, "{}", 100],
    [JAVA, "{}", 10_000],
    [COMMON, '{__period_type__="space"}', 1],
    [COMMON, '{__period_type__!="space"}', 1110],
  ])("counts once in %s%s", async (profileTypeID, labelSelector, want) => {
    const first = { start: RANGE.start, end: RANGE.start + 59_000n };
    const { flamegraph } = await querier.selectMergeStacktraces({ profileTypeID, labelSelector, ...first });
    expect(Number(flamegraph!.total)).toBe(want);
  });

  it.each([
    ["", [COMMON, NODE, DOTNET, FOLDED, JAVA]],
    [COMMON, [COMMON, JAVA]],
  ])("belongs to one type in the totals for %j", async (profileTypeId, want) => {
    const { profileTypes } = await analysis.getLabelTotals({ profileTypeId, ...RANGE });
    expect(profileTypes.map((each) => each.profileTypeId).sort()).toEqual(want.toSorted());
  });

  it("has its findings under one ID", async () => {
    const request = { profileTypeId: NODE, serviceName: "node", skipChecks: true, ...RANGE };
    expect((await analysis.listChanges(request)).services).toMatchObject([{ profileTypeId: COMMON }]);
  });
});

describe("a list", () => {
  it.each([
    ['{service_name="node"}', [NODE, COMMON]],
    ['{service_name="java"}', [JAVA]],
    ['{service_name=~"go|node"}', [NODE, COMMON]],
    [`{__profile_type__="${NODE}"}`, [NODE]],
    [`{__profile_type__="${COMMON}"}`, [COMMON]],
    [`{service_name="node",__profile_type__!="${COMMON}"}`, [NODE]],
  ])("of the types of %s offers the common ID where it would select something", async (selector, want) => {
    const scope = { matchers: [selector], ...RANGE };
    expect((await querier.labelValues({ name: "__profile_type__", ...scope })).names).toEqual(want);
    const { labelsSet } = await querier.series({ labelNames: ["__profile_type__"], ...scope });
    expect(labelsSet.map(({ labels }) => labels[0]!.value)).toEqual(want);
  });

  it("of services or types has each entry once", async () => {
    const { labelsSet } = await querier.series({
      labelNames: ["__profile_type__", "service_name"],
      ...RANGE,
    });
    const offering = labelsSet.filter(({ labels }) => labels[0]!.value === COMMON);
    expect(offering.map(({ labels }) => labels[1]!.value)).toEqual(["dotnet", "folded", "go", "node"]);
    expect((await querier.profileTypes(RANGE)).profileTypes).toHaveLength(SERVICES.length);
  });

  it("of whole series has each series once", async () => {
    expect((await querier.series(RANGE)).labelsSet).toHaveLength(SERVICES.length);
  });
});

function everyMinute([service, id, bytes]: (typeof SERVICES)[number]) {
  const [name = "", type = "", unit = "", periodType = "", periodUnit = ""] = id.split(":");
  const samples = Array.from({ length: 10 }, (_, minute) => ({
    rawProfile: buildPprof({
      sampleTypes: [[type, unit]],
      periodType: [periodType, periodUnit],
      timeNanos: BigInt(START_MS + minute * 60_000 + 7) * 1_000_000n,
      durationNanos: 0n,
      samples: [{ stack: ["cache", "main"], values: [bytes] }],
    }),
  }));
  const labels = [
    { name: "__name__", value: name },
    { name: "service_name", value: service },
  ];
  return { labels, samples };
}
