import { create, toBinary } from "@bufbuild/protobuf";
import type { QueryLimits } from "@hearth/limits";
import { type UsageQuery, UsageReportSchema } from "@hearth/proto/hearth/query/v1";
import { AnalysisService } from "@hearth/proto/hearth/v1";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { describe, expect, it } from "@jest/globals";

import { clientOf, NOW_MS, type Report, testFrontend } from "../../../services/query-frontend/test/fakes.ts";
import { renderApp } from "../../../services/query-frontend/test/render-app.ts";
import { runTasksHere, withFindings } from "./with-findings.ts";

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

function setUp(limits: Partial<QueryLimits> = {}) {
  const test = withFindings(testFrontend({ maxQueryLengthMs: HOUR_MS, ...limits }));
  runTasksHere(test, {
    sides: () => Promise.reject(new Error("checks.integration.test.ts covers the checks")),
  });
  test.backend.handler = ({ queries: [first] = [] }) => {
    if (first?.query?.case === "usage") return usageReport(first.query.value as UsageQuery);
    throw new Error("checks.integration.test.ts covers the checks");
  };
  return { ...test, client: clientOf(AnalysisService, test) };
}

describe("ListChanges", () => {
  it("looks for changes only within the length and lookback limits", async () => {
    const { client, metastore } = setUp({ maxQueryLookbackMs: 1.5 * HOUR_MS });
    expect((await client.listChanges({ includePoints: true, skipChecks: true })).services).toHaveLength(55);
    expect(metastore.queries[0]?.startTimeMs).toBe(hoursAgo(1.5, 0).start);
    await expect(client.listChanges(hoursAgo(1.5, 0))).rejects.toThrow("exceeds the limit");
  });

  it("returns only the most important changes if asked to", async () => {
    const { services } = await setUp().client.listChanges({ maxServices: 20, skipChecks: true });
    expect(services.map(({ events }) => events[0]?.totalChange)).toEqual(Array<number>(20).fill(0.5));
  });

  it("serves changes to a plain GET", async () => {
    const { frontend, addon } = setUp();
    await using app = renderApp(frontend, addon?.routes);
    const headers = { "x-scope-orgid": "acme" };
    const response = await app.inject({ url: "/api/v1/changes?service=service-3", headers });
    expect(response.json()).toMatchObject({
      services: [{ events: [{ totalChange: 0.5 }] }],
    });
  });
});
