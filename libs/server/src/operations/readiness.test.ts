import { createClient } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { describe, expect, it } from "@jest/globals";
import { systemClock } from "@hearth/runtime";
import { Health, HealthCheckResponse_ServingStatus as ServingStatus } from "@hearth/proto/grpc/health/v1";

import { HealthStatus, Readiness, type ReadinessCheck } from "../index.ts";
import { PROCESS_ONLY } from "./health.ts";
import { startServer } from "../../test/support/start-server.ts";

class Clock {
  nowMs = 0;
  monotonicMs = (): number => this.nowMs;
  sleep = (ms: number, signal?: AbortSignal): Promise<void> => systemClock.sleep(ms, signal);
}

/** A storage check that finishes when the test calls `finish`. */
class SlowCheck implements ReadinessCheck {
  readonly name = "storage";
  readonly covers = "storage";
  runs = 0;
  readonly #outcomes = [1, 2].map(() => Promise.withResolvers<string | undefined>());

  check = (): Promise<string | undefined> => this.#outcomes[this.runs++]!.promise;

  finish(run: number, reason?: string): void {
    this.#outcomes[run]!.resolve(reason);
  }
}

describe("Readiness", () => {
  const ready = { name: "storage", ready: true };

  it("runs a storage check once for concurrent callers, and reuses its result for a second", async () => {
    const [clock, check] = [new Clock(), new SlowCheck()];
    const readiness = new Readiness([check], clock);
    const results = Array.from({ length: 100 }, () => readiness.evaluate());
    check.finish(0);
    expect(await Promise.all(results)).toEqual(Array(100).fill([ready]));
    clock.nowMs += 999;
    expect(await readiness.evaluate()).toEqual([ready]);
    expect(check.runs).toBe(1);
    clock.nowMs += 1;
    const later = readiness.evaluate();
    check.finish(1, "full");
    expect(await later).toEqual([{ name: "storage", ready: false, reason: "full" }]);
    expect(check.runs).toBe(2);
  });

  it("reports a check that hangs, without starting it again", async () => {
    const [clock, check] = [new Clock(), new SlowCheck()];
    const readiness = new Readiness([check], clock, { respondWithinMs: 1 });
    for (const seconds of [0, 60]) {
      clock.nowMs = seconds * 1000;
      const reason = `no result after ${seconds} s`;
      expect(await readiness.evaluate()).toEqual([{ name: "storage", ready: false, reason }]);
    }
    expect(check.runs).toBe(1);
  });

  it.each([
    { scope: "all", names: ["a", "b", "c"] },
    { scope: "own", names: ["a", "b"] },
    { scope: "process", names: ["a"] },
  ] as const)("runs the checks of scope $scope", async ({ scope, names }) => {
    const checks = [
      { name: "a", covers: "process", check: () => undefined },
      { name: "b", covers: "storage", check: () => undefined },
      { name: "c", covers: "others", check: () => undefined },
    ] as const;
    const results = await new Readiness(checks, new Clock()).evaluate(scope);
    expect(results.map(({ name }) => name)).toEqual(names);
  });
});

describe("/ready and grpc.health.v1", () => {
  const full: ReadinessCheck = { name: "storage", covers: "storage", check: () => "the disk is full" };

  it("agree that the process is healthy but requests would fail", async () => {
    const readiness = new Readiness([full], new Clock());
    const health: HealthStatus = new HealthStatus(async (service) => {
      const results = await readiness.evaluate(service === PROCESS_ONLY ? "process" : "all");
      health.set(
        results.every((result) => result.ready),
        service,
      );
    });
    health.set(true);
    health.set(true, PROCESS_ONLY);
    await using server = await startServer({ checks: [full], health });
    const client = createClient(Health, createGrpcTransport({ baseUrl: server.baseUrl }));
    expect((await client.check({})).status).toBe(ServingStatus.NOT_SERVING);
    expect((await client.check({ service: PROCESS_ONLY })).status).toBe(ServingStatus.SERVING);
    expect((await fetch(`${server.baseUrl}/ready`)).status).toBe(503);
    expect((await fetch(`${server.baseUrl}/ready?scope=process`)).status).toBe(200);
  });

  it("reject an unknown scope", async () => {
    await using server = await startServer();
    const response = await fetch(`${server.baseUrl}/ready?scope=me`);
    expect([response.status, await response.json()]).toEqual([
      400,
      { code: "invalid_argument", message: "scope must be all or process: got=me" },
    ]);
  });
});
