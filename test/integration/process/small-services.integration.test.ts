import { createClient, type Transport } from "@connectrpc/connect";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { ProfileDeletionService } from "@hearth/proto/hearth/deletion/v1";
import { AnalysisService, ArrivalOutcome, ArrivalsService } from "@hearth/proto/hearth/v1";
import { PusherService } from "@hearth/proto/push/v1";
import { SettingsService } from "@hearth/proto/settings/v1";
import { VCSService } from "@hearth/proto/vcs/v1";
import { undiciTransport } from "@hearth/rpc";
import { callerTransport, defaultPoolSettings } from "@hearth/rpc/clients";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { Caller } from "@hearth/tenancy";
import { buildPprof } from "@hearth/testing";

import { Tenant, TYPE } from "../deletion/deletion-client.ts";
import { longPushTimeouts, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { waitUntil } from "../../support/wait-until.ts";

const TIMEOUT_MS = 120_000;
const FLAGS = [
  ...longPushTimeouts,
  "-auth.multitenancy-enabled=true",
  "-validation.reject-older-than=3h",
  "-querier.max-query-length=4h",
  "-query-frontend.change-check-interval=200ms",
];

describe("a process with a monitor, and one with all components that it calls", () => {
  const folder = temporaryFolder("small-services");
  const opened = new AsyncDisposableStack();
  let main: ServerProcess;
  let monitor: ServerProcess;
  let as: (tenant: string) => Transport;

  beforeAll(async () => {
    const components = "-target=distributor,segment-writer,metastore,query-backend,query-frontend";
    main = opened.use(await ServerProcess.start({ dir: folder.path, flags: [...FLAGS, components] }));
    const addresses = [`-metastore.address=${main.rpcAddress}`, `-query-frontend.address=${main.rpcAddress}`];
    const flags = [...FLAGS, ...addresses, "-target=monitor"];
    monitor = opened.use(await ServerProcess.start({ dir: folder.path, flags }));
    const gateway = opened.use(
      undiciTransport({ ...defaultPoolSettings, origin: `http://${main.rpcAddress}` }),
    );
    as = (tenant) => callerTransport(Caller.forTenants([tenant]), () => gateway);
  }, 2 * TIMEOUT_MS);

  afterAll(async () => {
    await opened.disposeAsync();
    folder.remove();
  }, TIMEOUT_MS);

  it(
    "both export the same changes, and their calls do not count as those of clients",
    async () => {
      await pushRise(as("acme"), 1.5);
      await pushRise(as("other"), 2);
      const want = [ratioOf("other", 1), ratioOf("acme", 0.5)];
      for (const server of [main, monitor]) await waitForRatios(server, want);

      const routes = (await metricsOf(main, "request_duration_seconds_count")).join("\n");
      expect(routes).toContain("GatewayService/Call");
      expect(routes).not.toMatch(/querierservice|analysisservice|pusherservice/iu);
      expect(
        await new Tenant(main.url, "acme").call("hearth.v1.AnalysisService/ListChanges", {}),
      ).toMatchObject({
        services: [{ events: [{ totalChange: expect.closeTo(0.5, 1) }] }],
      });

      await new Tenant(main.url, "other").delete({ reason: "a test" }, "DeleteTenant");
      await waitForRatios(monitor, [ratioOf("acme", 0.5)]);
    },
    3 * TIMEOUT_MS,
  );

  it("share a tenant's settings with its clients", async () => {
    await createClient(SettingsService, as("acme")).set({ setting: { name: "a", value: "1" } });
    expect(await new Tenant(main.url, "acme").call("settings.v1.SettingsService/Get", {})).toMatchObject({
      settings: [{ name: "a", value: "1" }],
    });
  });

  it("list their pushes among the tenant's arrivals", async () => {
    const labels = [
      { name: "__name__", value: "process_cpu" },
      { name: "service_name", value: "scraped" },
    ];
    const garbage = { series: [{ labels, samples: [{ rawProfile: Buffer.from("garbage") }] }] };
    await pushRise(as("arriving"), 1);
    await expect(createClient(PusherService, as("arriving")).push(garbage)).rejects.toThrow("pprof");
    expect(await createClient(ArrivalsService, as("arriving")).listArrivals({})).toMatchObject({
      profilesPerMinute: 120n,
      arrivals: [
        { endpoint: "internal", serviceName: "scraped", outcome: ArrivalOutcome.REJECTED },
        { endpoint: "internal", outcome: ArrivalOutcome.ACCEPTED },
      ],
    });
  });

  it("apply a tenant's limits", async () => {
    const end = BigInt(Date.now());
    const request = { start: end - BigInt(300 * MINUTE_MS), end };
    await expect(createClient(AnalysisService, as("acme")).listChanges(request)).rejects.toThrow(
      "exceeds the limit",
    );
  });

  it("offer neither operator services nor unlisted APIs on the internal port", async () => {
    const deletions = createClient(ProfileDeletionService, as("acme"));
    await expect(deletions.deleteTenant({ reason: "a test" })).rejects.toThrow("does not offer");
    await expect(createClient(VCSService, as("acme")).githubApp({})).rejects.toThrow("does not offer");
  });

  it("keep the gateway off the public port", async () => {
    await expect(
      new Tenant(main.url, "acme").call("hearth.gateway.v1.GatewayService/Call", {}),
    ).rejects.toThrow("404");
  });
});

/** Pushes two hours of profiles, which a new function lets grow by `factor` for 40 minutes. */
async function pushRise(api: Transport, factor: number): Promise<void> {
  const nowMs = Date.now();
  const samples = Array.from({ length: 120 }, (_, minutesAgo) => ({
    rawProfile: buildPprof({
      sampleTypes: [["cpu", "nanoseconds"]],
      periodType: ["cpu", "nanoseconds"],
      period: 1,
      timeNanos: BigInt(nowMs - minutesAgo * MINUTE_MS) * 1_000_000n,
      samples: [
        ...["decode", "price", "store", "render"].map((name) => ({
          stack: [`main.${name}`],
          values: [1.5e9],
        })),
        { stack: ["main.check"], values: [minutesAgo < 40 ? 6e9 * (factor - 1) : 0] },
      ],
    }),
  }));
  const labels = [
    { name: "__name__", value: "process_cpu" },
    { name: "service_name", value: "cart" },
  ];
  await createClient(PusherService, api).push({ series: [{ labels, samples }] }, { timeoutMs: TIMEOUT_MS });
}

function ratioOf(tenant: string, value: number): string {
  return `pyroscope_service_change_ratio{tenant="${tenant}",service_name="cart",profile_type="${TYPE}",version=""} ${value}`;
}

async function waitForRatios(server: ServerProcess, want: readonly string[]): Promise<void> {
  let got: string[] = [];
  await waitUntil(
    async () => (got = await metricsOf(server, "service_change_ratio")).join() === want.join(),
    {
      timeoutMs: TIMEOUT_MS,
      what: () => `${want.join("\n")}\nbut got:\n${got.join("\n")}\n${server.logs}`,
    },
  );
}

async function metricsOf({ url }: ServerProcess, name: string): Promise<string[]> {
  const text = await (await fetch(`${url}/metrics`)).text();
  const lines = text.split("\n").filter((line) => line.startsWith(`pyroscope_${name}{`));
  return lines.map((line) => line.replace(/\S+$/u, (value) => String(Number(Number(value).toFixed(6)))));
}
