import { describe, expect, it } from "@jest/globals";
import { defaultsOf } from "@hearth/config";
import { QueryBackendService, queryBackendSettings } from "@hearth/query-backend";
import { warmUpQueries } from "@hearth/query-frontend";
import { systemClock } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";

const never = new AbortController().signal;

describe("warming up", () => {
  it("reads the made-up profiles with each kind of query, without the bucket or metrics", async () => {
    const registry = new MetricRegistry();
    const fail = (): never => {
      throw new Error("the bucket was read");
    };
    const store = { getRange: fail, get: fail, list: fail };
    const deps = { registry, clock: systemClock, logger: noopLogger, bucket: { store } };
    await using backend = new QueryBackendService(defaultsOf(queryBackendSettings), deps);
    const sample = await backend.openSample(never);
    const invoke = sample.invoke.bind(sample);
    const kinds = new Set<string | undefined>();
    sample.invoke = async (request, signal) => {
      const response = await invoke(request, signal);
      expect(response.omissions).toEqual([]);
      if (response.usage?.profileCount) kinds.add(response.reports[0]?.report.case);
      return response;
    };

    await sample.warmUp(never);
    expect(kinds).toEqual(new Set(["timeSeries", "tree", "pprof", "usage", "cells"]));
    kinds.clear();
    await warmUpQueries(sample, { clock: systemClock, queryThreads: backend.threads }, never);
    expect(kinds).toEqual(new Set(["timeSeries", "tree", "pprof"]));

    const { body } = await registry.expose();
    expect(body).toContain("pyroscope_query_backend_threads 1");
    expect(body).toContain("pyroscope_query_backend_fetched_bytes_total 0");
    expect(body).not.toContain("pyroscope_query_backend_read_duration_seconds_count");
  }, 120_000);
});
