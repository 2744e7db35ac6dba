/** Checks that Hearth finds in the demo's profiles what demo/README.md says, and nothing else. */
import { createClient, type Client } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { AnalysisService, type ServiceChanges } from "@hearth/proto/hearth/v1";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";

import { pushProfiles } from "../../../demo/push.ts";
import { Shop } from "../../../demo/shop/shop.ts";
import { Tenant } from "../deletion/deletion-client.ts";
import { longPushTimeouts } from "../../support/server-process.ts";
import { waitUntil } from "../../support/wait-until.ts";
import { NOW_UNIX_MS, startServer } from "../../ui/harness/servers.ts";

const TIMEOUT_MS = 300_000;
const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const HEAP = "memory:inuse_space:bytes:space:bytes";

describe("the demo", () => {
  const opened = new AsyncDisposableStack();
  let url: string;
  let api: Client<typeof AnalysisService>;

  const changesOf = async (serviceName: string, profileTypeId = ""): Promise<ServiceChanges | undefined> =>
    (await api.listChanges({ serviceName, profileTypeId })).services.find((each) =>
      each.profileTypeId.includes(profileTypeId || ":cpu:"),
    );

  beforeAll(async () => {
    ({ url } = opened.use(
      await startServer([...longPushTimeouts, "-query-frontend.change-check-interval=2s"]),
    ));
    api = createClient(AnalysisService, createConnectTransport({ baseUrl: url, httpVersion: "1.1" }));
    const profiles = new Shop(NOW_UNIX_MS).profilesBetween(NOW_UNIX_MS - 5.5 * HOUR_MS, NOW_UNIX_MS);
    await pushProfiles(
      url,
      profiles.filter(({ profiler }) => ["process_cpu", "memory"].includes(profiler)),
    );
    // A profile from the near future keeps the monitor interested, however long the pushes took.
    await new Tenant(url, "anonymous").push("clock", "pod", NOW_UNIX_MS + 9 * MINUTE_MS);
    while ((await api.refreshFindings({})).pendingChecks > 0);
  }, TIMEOUT_MS);

  afterAll(() => opened.disposeAsync(), TIMEOUT_MS);

  it("has two slower releases and one leak, down to the line", async () => {
    const { findings } = await api.listFindings({});
    expect(findings.filter(({ endMs }) => endMs === 0)).toMatchObject([
      {
        serviceName: "ledger",
        release: { version: "1.6.1" },
        finding: {
          verdict: "slower",
          causes: [
            {
              functionName: "github.com/tallyworks/money/currency.(*Registry).Lookup",
              library: { name: "github.com/tallyworks/money", oldVersion: "1.8.2", newVersion: "1.9.0" },
            },
          ],
        },
      },
      {
        serviceName: "checkout",
        release: { version: "2.14.0" },
        finding: {
          verdict: "slower",
          causes: [
            {
              functionName: "shop/checkout/internal/promo.(*Rule).Matches",
              callee: "regexp.MustCompile",
              file: expect.stringMatching(/promo\/rule\.go$/u),
              line: 132,
            },
          ],
        },
      },
      {
        serviceName: "payments",
        profileTypeId: HEAP,
        release: { version: "5.5.0" },
        finding: {
          verdict: "leak",
          causes: [{ functionName: "shop/payments/internal/idempotency.(*Keys).Remember" }],
        },
      },
    ]);
  });

  it.each([
    { service: "storefront", version: "12.4.0", verdict: "uniform" },
    { service: "cart", version: "3.1.0", verdict: "unchanged" },
    { service: "payments", version: "5.5.0", verdict: "unchanged" },
  ])("does not blame $service $version for its CPU time", async ({ service, version, verdict }) => {
    const changes = await changesOf(service);
    expect(changes?.releases).toMatchObject([{ version, finding: { verdict } }]);
    expect(changes?.events.flatMap(({ release }) => release ?? [])).toEqual([]);
  });

  it("blames no code for the lower load of search", async () => {
    expect((await changesOf("search"))?.events).toMatchObject([{ finding: { verdict: "uniform" } }]);
  });

  it.each([
    { service: "checkout", profileTypeId: CPU },
    { service: "payments", profileTypeId: HEAP },
  ])(
    "has one number for $service in ListChanges, CompareProfiles and the metric",
    async ({ service, profileTypeId }) => {
      const { a, b, change } = (await changesOf(service, profileTypeId))?.events[0]?.finding ?? {};
      expect(change).toBeGreaterThan(0.3);
      const compared = await api.compareProfiles({ profileTypeId, a, b, options: { omitGraph: true } });
      expect(compared.finding?.change).toBeCloseTo(change ?? 0, 9);

      const series = new RegExp(`^pyroscope_service_change_ratio.*service_name="${service}".* (\\S+)$`, "mu");
      let exported: string | undefined;
      const isExported = async (): Promise<boolean> => {
        exported = series.exec(await (await fetch(`${url}/metrics`)).text())?.[1];
        return Number(exported) === change;
      };
      await waitUntil(isExported, {
        timeoutMs: 60_000,
        what: () => `the metric is ${change}, not ${exported}`,
      });
    },
    TIMEOUT_MS,
  );
});
