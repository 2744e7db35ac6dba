import { createClient, type HandlerContext, type Transport } from "@connectrpc/connect";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { Code, ResourceExhaustedError, UnavailableError } from "@hearth/errors";
import { GatewayService } from "@hearth/proto/hearth/gateway/v1";
import { QuerierService } from "@hearth/proto/querier/v1";
import { SettingsService } from "@hearth/proto/settings/v1";
import {
  responseFormKey,
  callerKey,
  implement,
  inProcessTransport,
  methodPath,
  requestMetrics,
  serverInterceptors,
  tenantsKey,
  undiciTransport,
  preEncodedResponse,
} from "@hearth/rpc";
import { callerTransport, defaultPoolSettings, parseTarget, ServicePool } from "@hearth/rpc/clients";
import { systemClock, systemRandom } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { Caller, TENANT_HEADER } from "@hearth/tenancy";

import { gatewayService } from "../index.ts";
import { type RunningServer, startServer } from "../../test/support/start-server.ts";

const BOUNDS = { readMaxBytes: 200_000, maxResponseBytes: 1000, maxMessageFields: 100, maxCallMs: 60_000 };
const DEPS = { clock: systemClock, logger: noopLogger };

let handler: (context: HandlerContext) => string[] | Promise<string[]>;
const querier = implement(QuerierService, {
  labelNames: async (_, context) => ({ names: await handler(context) }),
  // These bytes encode one name, "x".
  labelValues: (_, { values }) =>
    preEncodedResponse(
      QuerierService.method.labelValues.output,
      { responseForm: values.get(responseFormKey) },
      async () => Uint8Array.of(10, 1, 120),
    ),
});

function gatewayWith(multitenancyEnabled: boolean) {
  const metrics = requestMetrics(new MetricRegistry());
  return gatewayService(BOUNDS, { ...DEPS, metrics, services: [querier], callers: { multitenancyEnabled } });
}

const inProcess = (multitenancyEnabled = true): Transport =>
  inProcessTransport(
    [gatewayWith(multitenancyEnabled)],
    serverInterceptors({ ...DEPS, maxDurationMs: 60_000 }),
  );

const opened = new AsyncDisposableStack();
let internalPort: RunningServer;
let publicPort: RunningServer;
let pool: ServicePool;
let asClient: Transport;

beforeAll(async () => {
  const settings = { maxCallMs: BOUNDS.maxCallMs };
  internalPort = opened.use(await startServer({ services: [gatewayWith(true)], settings, isInternal: true }));
  publicPort = opened.use(await startServer({ services: [querier], settings: BOUNDS }));
  internalPort.health.set(true);
  const target = parseTarget(`127.0.0.1:${internalPort.port}`);
  pool = opened.use(new ServicePool(target, defaultPoolSettings, { ...DEPS, random: systemRandom }));
  await pool.start();
  asClient = opened.use(undiciTransport({ ...defaultPoolSettings, origin: publicPort.baseUrl }));
});
afterAll(() => opened.disposeAsync());

describe.each([
  { way: "in process", gateway: () => inProcess() },
  { way: "over the internal port", gateway: (): Transport => pool },
])("a call on behalf of a caller, $way,", ({ gateway }) => {
  const transportOf = (...tenants: string[]) => callerTransport(Caller.forTenants(tenants), gateway);
  const clientOf = (...tenants: string[]) => createClient(QuerierService, transportOf(...tenants));

  it("has the caller's tenants whatever its headers say, and is never local", async () => {
    handler = ({ values }) => [...values.get(tenantsKey), `local=${values.get(callerKey)?.isLocal}`];
    const { names } = await clientOf("b", "a").labelNames({}, { headers: { [TENANT_HEADER]: "victim" } });
    expect(names).toEqual(["a", "b", "local=false"]);
  });

  it("needs a tenant", async () => {
    await expect(clientOf().labelNames({})).rejects.toMatchObject({ code: Code.Unauthenticated });
  });

  it("is rejected if its message names an invalid tenant", async () => {
    const request = { caller: { tenants: ["a|b"] }, path: methodPath(QuerierService.method.labelNames) };
    await expect(createClient(GatewayService, gateway()).call(request)).rejects.toMatchObject({
      code: Code.Unauthenticated,
    });
  });

  it("carries headers in both directions", async () => {
    handler = ({ requestHeader, responseHeader }) => {
      responseHeader.set("x-hearth-warning", `about ${requestHeader.get("accept")}`);
      return [];
    };
    let header = new Headers();
    await clientOf("a").labelNames({}, { headers: { accept: "this" }, onHeader: (all) => (header = all) });
    expect(header.get("x-hearth-warning")).toBe("about this");
  });

  it("decodes a response that the handler has encoded itself", async () => {
    expect((await clientOf("a").labelValues({})).names).toEqual(["x"]);
  });

  it.each([
    { name: "a large request", matchers: ["x".repeat(300_000)], respond: () => [] },
    { name: "too many fields", matchers: Array<string>(50_000).fill("x"), respond: () => [] },
    { name: "a large response", matchers: [], respond: () => ["x".repeat(2000)] },
    { name: "a bug", matchers: [], respond: () => Promise.reject(new Error("a secret")) },
    {
      name: "a tenant's limit",
      matchers: [],
      respond: () => Promise.reject(new ResourceExhaustedError("too fast", { retryAfterMs: 3000 })),
    },
  ])("fails for $name as a client's call does", async ({ matchers, respond }) => {
    handler = respond;
    const failureOf = (call: Promise<unknown>) =>
      call.then(
        () => Promise.reject(new Error("the call succeeded")),
        ({ code, message, retryAfterMs }: ResourceExhaustedError) => ({
          code,
          retryAfterMs,
          message: message.replace(/size_bytes=\d+/u, ""),
        }),
      );
    const headers = { [TENANT_HEADER]: "a" };
    const want = await failureOf(
      createClient(QuerierService, asClient).labelNames({ matchers }, { headers }),
    );
    expect(await failureOf(clientOf("a").labelNames({ matchers }))).toEqual(want);
  });

  it("is not retried if the API itself is unavailable", async () => {
    let callCount = 0;
    handler = () => Promise.reject(new UnavailableError(`attempt ${++callCount}`));
    await expect(clientOf("a").labelNames({})).rejects.toMatchObject({ code: Code.Unavailable });
    expect(callCount).toBe(1);
  });

  it("fails when its time limit passes", async () => {
    handler = () => Promise.withResolvers<string[]>().promise;
    await expect(clientOf("a").labelNames({}, { timeoutMs: 20 })).rejects.toMatchObject({
      code: Code.DeadlineExceeded,
    });
  });

  it("stops the handler when it is canceled", async () => {
    const cancel = new AbortController();
    const stopped = Promise.withResolvers<string[]>();
    handler = ({ signal }) => {
      signal.addEventListener("abort", () => stopped.resolve([]));
      cancel.abort();
      return stopped.promise;
    };
    await expect(clientOf("a").labelNames({}, { signal: cancel.signal })).rejects.toMatchObject({
      code: Code.Canceled,
    });
    await stopped.promise;
  });

  it("cannot reach a service that the gateway does not offer", async () => {
    await expect(createClient(SettingsService, transportOf("a")).get({})).rejects.toThrow("does not offer");
  });
});

describe("the gateway", () => {
  it("serves only the default tenant without multi-tenancy", async () => {
    handler = ({ values }) => [...values.get(tenantsKey)];
    const callAs = (tenant: string) =>
      createClient(
        QuerierService,
        callerTransport(Caller.forTenants([tenant]), () => inProcess(false)),
      ).labelNames({});
    expect((await callAs("anonymous")).names).toEqual(["anonymous"]);
    await expect(callAs("acme")).rejects.toThrow("-auth.multitenancy-enabled");
  });

  it("does not put public paths on the internal port", async () => {
    const response = await fetch(internalPort.baseUrl + methodPath(QuerierService.method.labelNames), {
      method: "POST",
      headers: { "content-type": "application/json", [TENANT_HEADER]: "a" },
      body: "{}",
    });
    expect(response.status).toBe(404);
  });
});
