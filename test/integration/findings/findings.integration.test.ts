import { join } from "node:path";
import type { ChangeReport, Comparison, ServiceChanges, ServiceFinding } from "@hearth/findings";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { connectAssistant } from "../cli/mcp-clients.ts";
import { Tenant, TYPE } from "../deletion/deletion-client.ts";
import { goldenFlags, longPushTimeouts, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { type History, type PodMinute, pushHistory, SLOW, USUAL } from "./push-history.ts";

const TIMEOUT_MS = 180_000;
const FLAGS = [
  ...goldenFlags,
  ...longPushTimeouts,
  "-query-frontend.change-check-interval=0",
  "-query-frontend.check-time=2m",
];
const HEAP = "memory:inuse_space:bytes:space:bytes";

type Costs = PodMinute["costs"];

/** `RefreshFindings` looks at the time before now, so the histories end then. */
const START_MS = (Math.floor(Date.now() / MINUTE_MS) - 60) * MINUTE_MS;

const scaled = (costs: Costs, load: number): Costs =>
  Object.fromEntries(Object.entries(costs).map(([name, cost]) => [name, cost * load]));

function release(before: Costs, after: Costs, atMinute = 30): History["at"] {
  return (minute) => (minute < atMinute ? { version: "1", costs: before } : { version: "2", costs: after });
}

const SHOP = {
  "browse;list": 4000,
  "browse;rank": 4000,
  "search;match": 4000,
  "search;sort": 4000,
  "checkout;tax": 500,
  "checkout;pay": 500,
};
const LEAK: History["at"] = (minute) => ({
  version: minute < 30 ? "1" : "2",
  costs: { cache: 50_000, remember: 100 + 2000 * Math.max(0, minute - 30) },
});

describe("findings, through two query frontends", () => {
  const folder = temporaryFolder("findings");
  const opened = new AsyncDisposableStack();
  let main: ServerProcess;
  let second: ServerProcess;

  const push = (tenant: string, service: string, at: History["at"], more: Partial<History> = {}) =>
    pushHistory(new Tenant(main.url, tenant), { service, startMs: START_MS, toMinute: 60, at, ...more });
  const call = async <Body>(tenant: string, method: string, request: object = {}, server = main) =>
    (await new Tenant(server.url, tenant).call(`hearth.v1.AnalysisService/${method}`, request)) as Body;
  const changes = (tenant: string, request: object = {}, server = main) =>
    call<ChangeReport>(
      tenant,
      "ListChanges",
      { start: START_MS, end: START_MS + 60 * MINUTE_MS, ...request },
      server,
    );
  const findings = async (tenant: string, server = main) =>
    (await call<{ findings?: ServiceFinding[] }>(tenant, "ListFindings", {}, server)).findings ?? [];
  const verdictOf = ({ services }: ChangeReport) => services[0]?.releases[0]?.finding?.verdict;

  beforeAll(async () => {
    main = opened.use(
      await ServerProcess.start({
        dir: folder.path,
        flags: [...FLAGS, "-target=distributor,segment-writer,metastore,query-backend,query-frontend"],
      }),
    );
    const addresses = ["metastore", "query-backend", "distributor"].map(
      (component) => `-${component}.address=${main.rpcAddress}`,
    );
    const flags = [
      ...FLAGS,
      "-target=query-frontend",
      ...addresses,
      `-storage.filesystem.dir=${join(folder.path, "bucket")}`,
    ];
    second = opened.use(await ServerProcess.start({ dir: join(folder.path, "second"), flags }));
  }, 2 * TIMEOUT_MS);

  afterAll(async () => {
    await opened.disposeAsync();
    folder.remove();
  }, TIMEOUT_MS);

  it(
    "name the function that allocates if the garbage collector works harder",
    async () => {
      const collecting = (cost: number): Costs => ({ ...USUAL, "runtime.gcBgMarkWorker": cost });
      await push("garbage", "shop", release(collecting(1000), collecting(6000)));
      await push("garbage", "shop", release(USUAL, SLOW), { type: "allocations" });
      expect((await changes("garbage")).services[0]!.events[0]!.finding).toMatchObject({
        causes: [{ isCollector: true }],
        allocator: { functionName: "main.price" },
        summary: expect.stringContaining("garbage collection. `main.price` allocates more"),
      });
    },
    TIMEOUT_MS,
  );

  it(
    "mention a new runtime, and link to the commits",
    async () => {
      const repository = "https://github.com/acme/shop";
      await push("builds", "shop", (minute, pod) => ({
        ...release(USUAL, SLOW)(minute, pod),
        labels: {
          "process.runtime.version": minute < 30 ? "go1.25" : "go1.26",
          service_repository: repository,
          service_git_ref: minute < 30 ? "abc" : "def",
        },
      }));
      expect((await changes("builds")).services[0]!.events[0]!.finding).toMatchObject({
        summary: expect.stringContaining("The runtime changed from go1.25 to go1.26."),
        commitsUrl: `${repository}/compare/abc...def`,
      });
    },
    TIMEOUT_MS,
  );

  it.each<[verdict: string, at: History["at"], isBlamed: boolean]>([
    ["slower", release(USUAL, scaled(SLOW, 0.6)), true],
    ["leak", LEAK, true],
    ["faster", release(SLOW, USUAL), false],
    ["unchanged", release(USUAL, USUAL), false],
    ["uniform", release(USUAL, scaled(USUAL, 1.5)), false],
    ["changed", release(SHOP, { ...SHOP, "checkout;tax": 3000, "checkout;pay": 3000 }), false],
    ["unclear", release(USUAL, { one: 6000, two: 3000, price: 1000 }), false],
  ])(
    "give the verdict %s, which CompareProfiles reproduces",
    async (verdict, at, isBlamed) => {
      const [type, profileTypeId] = at === LEAK ? (["heap", HEAP] as const) : (["cpu", TYPE] as const);
      await push(verdict, "shop", at, { type });
      const [{ events, releases, versionLabel }] = (await changes(verdict, { profileTypeId })).services as [
        ServiceChanges,
      ];
      const { a, b, summary: _, version: __, ...numbers } = releases[0]!.finding!;
      expect([numbers.verdict, events.some((event) => event.release), versionLabel]).toEqual([
        verdict,
        isBlamed,
        "version",
      ]);
      expect(
        (await call<Comparison>(verdict, "CompareProfiles", { profileTypeId, a, b })).finding,
      ).toMatchObject(numbers);
    },
    TIMEOUT_MS,
  );

  it(
    "say when it is too early, and follow profiles that arrive later or late",
    async () => {
      const at: History["at"] = (minute, pod) => release(USUAL, pod === 0 ? USUAL : SLOW)(minute, pod);
      await push("late", "shop", at, { toMinute: 34 });
      expect(verdictOf(await changes("late"))).toBe("too_early");
      await push("late", "shop", at, { fromMinute: 34 });
      expect(verdictOf(await changes("late"))).toBe("unchanged");
      await push("late", "shop", at, { podCount: 4 });
      expect(verdictOf(await changes("late"))).toBe("slower");
      expect(verdictOf(await changes("late", { end: START_MS + 35 * MINUTE_MS }))).toBe("too_early");

      const onePod = await changes("late", { labelSelector: '{pod="pod-0"}' });
      expect(onePod.services[0]?.releases[0]?.finding).toMatchObject({
        verdict: "unchanged",
        b: { labelSelector: '{service_name="shop",pod="pod-0",version="2"}' },
      });
      expect(verdictOf(await changes("late", { skipChecks: true }, second))).toBe("slower");
    },
    TIMEOUT_MS,
  );

  it(
    "find a change without versions",
    async () => {
      await push("plain", "shop", (minute) => ({ costs: minute < 30 ? USUAL : { ...USUAL, log: 700 } }));
      const [service] = (await changes("plain")).services;
      expect(service).toMatchObject({
        versionLabel: "",
        events: [
          {
            finding: {
              verdict: "slower",
              causes: [{ functionName: "main.log", file: "/app/log.go", line: 7 }],
            },
          },
        ],
      });
      expect(service?.events[0]?.release).toBeUndefined();
    },
    TIMEOUT_MS,
  );

  it(
    "blame every service of a fleet that became slower at once, and check each only once",
    async () => {
      const names = ["a", "b", "c", "d", "e", "f"];
      await Promise.all(names.map((name) => push("fleet", name, release(USUAL, SLOW))));
      expect((await changes("fleet", { skipChecks: true })).pendingChecks).toBeGreaterThanOrEqual(
        names.length,
      );
      const report = await changes("fleet");
      expect([
        report.pendingChecks,
        ...report.services.map(({ events }) => events[0]?.release?.version),
      ]).toEqual([0, ...names.map(() => "2")]);

      expect(await call("fleet", "RefreshFindings", {}, second)).toEqual({});
      expect((await findings("fleet")).map(({ serviceName }) => serviceName).sort()).toEqual(names);
    },
    TIMEOUT_MS,
  );

  it(
    "cover Node.js and the heap by default, and several tenants",
    async () => {
      await Promise.all([
        push("node", "web", release(USUAL, SLOW), { type: "node" }),
        push("node", "web", LEAK, { type: "heap" }),
        push("go", "api", release(USUAL, SLOW)),
      ]);
      const response = await fetch(`${main.url}/api/v1/changes`, { headers: { "x-scope-orgid": "go|node" } });
      const { services } = (await response.json()) as ChangeReport;
      expect(
        services.map(({ serviceName, profileTypeId, events }) => [
          serviceName,
          profileTypeId,
          events[0]?.finding?.verdict,
        ]),
      ).toEqual([
        ["api", TYPE, "slower"],
        ["web", "process_cpu:cpu:nanoseconds:wall:nanoseconds", "slower"],
        ["web", HEAP, "leak"],
      ]);
    },
    TIMEOUT_MS,
  );

  it(
    "join the anomalies of two types only if they are in the same code",
    async () => {
      const rising =
        (stack: string, usual: Costs): History["at"] =>
        (minute) => ({
          costs: { ...usual, [stack]: minute < 54 ? 100 : 60_000 },
        });
      await Promise.all(
        Object.entries({ together: "browse;export", apart: "browse;log" }).flatMap(([service, waiter]) => [
          push("incidents", service, rising("browse;export", SHOP)),
          push("incidents", service, rising(waiter, { "checkout;pay": 2000 }), { type: "locks" }),
        ]),
      );
      const { services, pendingChecks } = await changes("incidents");
      const listed = services.flatMap(({ serviceName, events }) =>
        events.map(({ otherProfileTypeIds = [] }) => `${serviceName} ${otherProfileTypeIds.length}`),
      );
      expect([listed.sort(), pendingChecks]).toEqual([["apart 0", "apart 0", "together 1"], 0]);
    },
    TIMEOUT_MS,
  );

  it(
    "cover goroutines and waiting by default, with one finding for each cause",
    async () => {
      await Promise.all([
        push("types", "shop", release(USUAL, SLOW)),
        push("types", "shop", release(USUAL, SLOW), { type: "wall" }),
        push("types", "shop", LEAK, { type: "goroutines" }),
        push("types", "shop", LEAK, { type: "heap" }),
        push("types", "shop", release(USUAL, { ...USUAL, rank: 40_000 }), { type: "locks" }),
        push("types", "calm", release(USUAL, scaled(USUAL, 3)), { type: "locks" }),
      ]);
      const want = [
        [TYPE, ["wall:wall:nanoseconds:wall:nanoseconds"]],
        ["goroutine:goroutine:count:goroutine:count", [HEAP]],
        ["mutex:delay:nanoseconds:contentions:count", undefined],
      ];
      const { services } = await changes("types");
      const { shop = [], calm } = Object.groupBy(services, ({ serviceName }) => serviceName);
      expect(
        shop.map(({ profileTypeId, events }) => [profileTypeId, events[0]?.finding?.otherProfileTypeIds]),
      ).toEqual(want);
      // More load could explain three times the waiting, so it is listed without blame.
      expect(calm).toMatchObject([{ events: [{ isAnomaly: true, coincidingRelease: expect.anything() }] }]);
      await call("types", "RefreshFindings");
      const stored = (await findings("types")).map((each) => [
        each.profileTypeId,
        each.finding.otherProfileTypeIds,
      ]);
      expect(new Set(stored)).toEqual(new Set(want));
    },
    TIMEOUT_MS,
  );

  it(
    "report drift and store it, unless its latest release is accepted",
    async () => {
      await push("drift", "shop", (minute) => {
        const number = Math.floor(minute / 12);
        return { version: `v${number}`, costs: { ...USUAL, price: 1000 + 450 * number } };
      });
      await call("drift", "RefreshFindings");
      const drift = { sinceVersion: "v0", version: "v4", releaseCount: 4 };
      const summary = expect.stringMatching(
        /^CPU rose .*\. Compared with v0, 4 releases earlier, v4 needs about 18% more/u,
      );
      expect(await findings("drift", second)).toMatchObject([{ finding: { drift, summary } }]);

      const accepted = { serviceName: "shop", version: "v4" };
      await call("drift", "AcceptRelease", { ...accepted, note: "why" });
      expect(await findings("drift", second)).toMatchObject([{ finding: { acceptance: accepted } }]);
      await call("drift", "RefreshFindings");
      expect(await findings("drift", second)).toEqual([]);
      await call("drift", "UndoAcceptance", accepted);
      await call("drift", "RefreshFindings");
      expect(await findings("drift", second)).toMatchObject([{ finding: { drift } }]);
    },
    TIMEOUT_MS,
  );

  it(
    "reach an assistant through any frontend, but only those of its tenant",
    async () => {
      await push("assisted", "api", release(USUAL, SLOW));
      const explain = async (headers: Record<string, string>): Promise<string> => {
        await using assistant = await connectAssistant(second.url, {
          generation: "1.x",
          transport: "http",
          headers,
        });
        return (await assistant.call("explain_service", { service: "api" })).text;
      };
      expect(await explain({ "x-scope-orgid": "assisted" })).toMatch(
        /2 needs about.*\.go:\d+.*&tenant=assisted$/su,
      );
      expect(await explain({ "x-scope-orgid": "unknown-tenant" })).toMatch(/^the server has no profiles/u);
      await expect(explain({})).rejects.toMatchObject({ code: 401 });
    },
    TIMEOUT_MS,
  );

  it.each([
    ["rollback", "1"],
    ["fix", "3"],
  ])(
    "end after a %s",
    async (tenant, version) => {
      const at: History["at"] = (minute, pod) =>
        minute < 40 ? release(USUAL, SLOW, 20)(minute, pod) : { version, costs: USUAL };
      await push(tenant, "shop", at, { toMinute: 40 });
      await call(tenant, "RefreshFindings");
      expect(await findings(tenant)).toMatchObject([{ release: { version: "2" }, endMs: 0 }]);
      await push(tenant, "shop", at, { fromMinute: 40 });
      await call(tenant, "RefreshFindings");
      expect(await findings(tenant, second)).toMatchObject([
        { release: { version: "2" }, endMs: START_MS + 40 * MINUTE_MS },
      ]);
    },
    TIMEOUT_MS,
  );

  it(
    "wait for a service's turn in a scheduled refresh, unless its versions change",
    async () => {
      const refresh = (server: ServerProcess) =>
        call("turns", "RefreshFindings", { maxAgeMs: 2 ** 32 - 1 }, server);
      // The profiles reach into the future, so the service is running even in a slow test.
      await push("turns", "shop", release(USUAL, USUAL, 35), { toMinute: 90 });
      expect(await refresh(main)).toHaveProperty("completedChecks");
      await push("turns", "shop", release(USUAL, SLOW, 35), { toMinute: 90, podCount: 4 });
      expect([await refresh(second), await findings("turns")]).toEqual([{}, []]);
      await push("turns", "shop", () => ({ version: "3", costs: SLOW }), { fromMinute: 58, toMinute: 90 });
      await refresh(second);
      expect(await findings("turns")).toMatchObject([{ release: { version: "2" }, endMs: 0 }]);
    },
    TIMEOUT_MS,
  );

  it(
    "are checked again when the setting for own code changes",
    async () => {
      await push("own", "shop", release(USUAL, { ...USUAL, "price;copy": 3000 }));
      const cause = async () => {
        await call("own", "RefreshFindings", { maxAgeMs: 2 ** 32 - 1 });
        return (await findings("own")).map(({ finding }) => finding.causes[0]?.functionName);
      };
      expect(await cause()).toEqual(["main.copy"]);
      const setting = {
        name: "hearth.own-code-prefixes",
        value: '["-main.copy"]',
      };
      await new Tenant(main.url, "own").call("settings.v1.SettingsService/Set", { setting });
      expect(await cause()).toEqual(["main.price"]);
    },
    TIMEOUT_MS,
  );

  it(
    "go with the profiles of their service",
    async () => {
      await Promise.all(["kept", "gone"].map((name) => push("deleting", name, release(USUAL, SLOW))));
      await call("deleting", "RefreshFindings");
      await new Tenant(main.url, "deleting").delete({ selector: '{service_name="gone"}', reason: "test" });
      expect(await findings("deleting", second)).toMatchObject([{ serviceName: "kept" }]);
    },
    TIMEOUT_MS,
  );
});
