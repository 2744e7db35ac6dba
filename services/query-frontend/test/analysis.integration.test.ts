import { create, toBinary } from "@bufbuild/protobuf";
import { createClient, type Interceptor } from "@connectrpc/connect";
import type { QueryLimits } from "@hearth/limits";
import { type UsageQuery, UsageReportSchema } from "@hearth/proto/hearth/query/v1";
import { AnalysisService } from "@hearth/proto/hearth/v1";
import { errorInterceptor, inProcessTransport, tenantsKey } from "@hearth/rpc";
import { ResponseLimit } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { noopLogger } from "@hearth/telemetry";
import { describe, expect, it } from "@jest/globals";

import { fetchOwnCodePrefixes } from "../src/queries/functions/own-code-prefixes.ts";
import { encodeAnalysis } from "../src/merge/analysis-responses.ts";
import { queryServices } from "../src/query-services.ts";
import { encodedColumns, encodedFrames, timeSeriesReport } from "./responses.ts";
import { callOf, NOW_MS, type Report, testFrontend } from "./fakes.ts";

const profileTypeId = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const hoursAgo = (from: number, to: number) => ({
  start: BigInt(NOW_MS - from * HOUR_MS),
  end: BigInt(NOW_MS - to * HOUR_MS),
});

/** Reports 25 services that rise by half in the last 40 steps, among 30 steady ones. */
function usageReport({ startMs, stepMs, stepCount }: UsageQuery): Report {
  const groups = Array.from({ length: 55 }, (_, i) => ({
    labels: { service_name: `service-${i}` },
    profileCount: stepCount,
    firstMs: startMs,
    lastMs: startMs + stepCount * stepMs,
    intervalMs: stepMs,
    sums: Array.from({ length: stepCount }, (_, step) => (i < 25 && step >= stepCount - 40 ? 90 : 60)),
    counts: Array<number>(stepCount).fill(1),
  }));
  return { case: "usage", value: toBinary(UsageReportSchema, create(UsageReportSchema, { groups })) };
}

function setUp(limits: Partial<QueryLimits> = {}, tenantSetting = async () => "[]") {
  const test = testFrontend({ maxQueryLengthMs: HOUR_MS, ...limits });
  // The analysis runs on this thread. The worker thread is covered by
  // test/integration/downsampling.
  test.frontend.merger.warmUpAnalysis = () => {};
  test.frontend.merger.analysis = async (task, format) => encodeAnalysis(task, format, ResponseLimit.NONE);
  test.backend.handler = ({ queries: [first] = [] }) =>
    first?.query?.case === "usage"
      ? usageReport(first.query.value as UsageQuery)
      : first?.query?.case === "tree"
        ? { case: "tree", value: { tree: encodedFrames("a.io/x.Run;b.io/y.Run 5") } }
        : { case: "aggregates", value: { columns: encodedColumns("a.io/x.Run;b.io/y.Run 5") } };
  const asTenant: Interceptor = (next) => (request) => {
    request.contextValues.set(tenantsKey, ["acme"]);
    return next(request);
  };
  const services = queryServices({ ...test.frontend, tenantSetting });
  const transport = inProcessTransport(services, [errorInterceptor(noopLogger), asTenant]);
  return { ...test, client: createClient(AnalysisService, transport) };
}

describe("AnalysisService", () => {
  it.each([
    { name: "stored", read: async () => '["b.io/"]', caller: "b.io/y.Run", warning: /^$/u },
    { name: "malformed", read: async () => "[1]", caller: "a.io/x.Run", warning: /JSON array/u },
    {
      name: "overlong",
      read: async () => '["b.io/"]'.padEnd(40_000),
      caller: "a.io/x.Run",
      warning: /32768 characters/u,
    },
    {
      name: "unreadable",
      read: () => Promise.reject(new Error("down")),
      caller: "a.io/x.Run",
      warning: /bucket/u,
    },
  ])("works with $name own-code prefixes", async ({ read, caller, warning }) => {
    let headers = new Headers();
    const request = { profileTypeId, ...hoursAgo(1, 0) };
    const { calls } = await setUp({}, read).client.analyzeProfile(request, {
      onHeader: (all) => (headers = all),
    });
    expect(calls).toMatchObject([{ caller }]);
    expect(headers.get("x-hearth-warning") ?? "").toMatch(warning);
  });

  it("does not read the prefixes of hundreds of tenants", async () => {
    const call = { ...callOf(), tenants: Array.from({ length: 300 }, (_, n) => `tenant-${n}`) };
    const frontend = { ...setUp().frontend, tenantSetting: async () => '["b.io/"]' };
    expect(await fetchOwnCodePrefixes(frontend, call)).toEqual([]);
    expect(call.warnings.header).toContain("more than 20 tenants");
  });

  it("rejects a long search", async () => {
    const request = { profileTypeId, ...hoursAgo(1, 0), options: { search: "x".repeat(1025) } };
    await expect(setUp().client.analyzeProfile(request)).rejects.toThrow("options.search is too long");
  });

  it.each([
    [
      { filter: { withFunctions: Array<string>(21).fill("f") } },
      "filter.with_functions has too many entries",
    ],
    [
      { filter: { withoutFunctions: ["f".repeat(65_537)] } },
      "filter.without_functions has a name that is too",
    ],
    [
      { filter: { spanIds: Array<string>(101).fill("1".repeat(16)) } },
      "filter.span_ids has too many entries",
    ],
    [{ filter: { traceIds: ["12"] } }, "invalid trace id length"],
    [{ functionNames: [""] }, "function_names has an empty name"],
    [{ maxFunctions: 101 }, "max_functions must be at most 100"],
    [{ stepMs: -1n }, "step_ms must be between"],
    [{ stepMs: 1n }, "the step is too small"],
    [
      { stepMs: 4n, functionNames: Array.from({ length: 20 }, (_, i) => `f${i}`) },
      "the response is too large",
    ],
  ])("rejects history request %#", async (fields, message) => {
    const request = { profileTypeId, ...hoursAgo(1, 0), ...fields };
    await expect(setUp().client.getFunctionHistory(request)).rejects.toThrow(message);
  });

  it.each([
    [{ profileTypeId, maxProfiles: 1001 }, "max_profiles must be at most 1000"],
    [{ filter: { withFunctions: ["f"] } }, "profile_type_id is required"],
  ])("refuses to list profiles for %j", async (fields, message) => {
    await expect(setUp().client.listProfiles({ ...hoursAgo(1, 0), ...fields })).rejects.toThrow(message);
  });

  it("rejects call pairs that repeat long names too often", () => {
    const names = (prefix: string) =>
      Array.from({ length: 20 }, (_, n) => `${prefix}${n}`.padEnd(60_000, "x"));
    const callees = names("fmt.F");
    const stacks = names("main.f").flatMap((caller) => callees.map((callee) => `${caller};${callee} 1`));
    const data = { applications: {}, frames: [encodedFrames(...stacks)] };
    const analyze = (maxRows: number) =>
      encodeAnalysis(
        { type: "profile", data, options: { maxRows } },
        "json",
        new ResponseLimit(32 * 2 ** 20),
      );
    expect(() => analyze(400)).toThrow("-query-frontend.max-response-size");
    expect(() => analyze(10)).not.toThrow();
  });
});

describe("group totals", () => {
  const request = { profileTypeId, ...hoursAgo(1, 0), groupBy: ["region", "pod"] };
  const seriesOf = (pod: string, sum: number) => ({
    labels: [{ name: "pod", value: pod }],
    bucket: [0n],
    sum: [sum],
  });

  it.each([
    { name: "list the largest group first", pod: "a", maxGroups: 2, count: 2, isTruncated: false },
    { name: "say when groups are left out", pod: "a", maxGroups: 1, count: 1, isTruncated: true },
    { name: "are limited in bytes", pod: "a".repeat(512 * 1024), maxGroups: 0, count: 1, isTruncated: true },
  ])("$name", async ({ pod, maxGroups, count, isTruncated }) => {
    const { client, backend } = setUp();
    backend.handler = () => timeSeriesReport([seriesOf(pod, 0), seriesOf("b", 7)]);
    const groups = [
      { labelValues: ["", "b"], total: 7 },
      { labelValues: ["", pod], total: 0 },
    ];
    expect(await client.getGroupTotals({ ...request, maxGroups })).toMatchObject({
      groups: groups.slice(0, count),
      isTruncated,
      isProvisional: false,
    });
  });

  it("are provisional while stored blocks are not registered", async () => {
    const { client, metastore } = setUp();
    metastore.incompleteness = { message: "some profiles may be missing" };
    expect(await client.getGroupTotals(request)).toMatchObject({ isProvisional: true });
  });
});
