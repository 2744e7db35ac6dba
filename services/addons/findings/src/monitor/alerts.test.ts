import { describe, expect, it } from "@jest/globals";
import { asWord, inBackticks } from "@hearth/findings/verdicts";
import type { HttpRequest } from "@hearth/rpc/outbound";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import type { Alert } from "./alert.ts";
import { Cluster, INTERVAL_MS, slower, START_MS, type Found } from "../../test/cluster.ts";

type Posted = Alert & { readonly endsAt: string };

const ALERTS = {
  alertmanagerUrls: ["http://one/am"],
  externalUrl: "https://hearth.test/ui",
  labels: [],
  includeWaiting: false,
};

/** A cluster with a fake Alertmanager at `http://one/am`. Any other one never responds. */
class AlertingCluster extends Cluster {
  readonly posted: Posted[] = [];
  isDown = false;

  override send = async ({ method, url, body }: HttpRequest, signal: AbortSignal): Promise<string> => {
    if (url.origin + url.pathname !== "http://one/am/api/v2/alerts") await this.clock.sleep(Infinity, signal);
    if (this.isDown) throw new Error("down");
    if (method === "POST") this.posted.push(...(JSON.parse(body as string) as Posted[]));
    return JSON.stringify(this.#firing());
  };

  firingServices(): (string | undefined)[] {
    return this.#firing().map(({ labels }) => labels["service_name"]);
  }

  #firing(): Posted[] {
    const latest = new Map(this.posted.map((alert) => [JSON.stringify(alert.labels), alert]));
    return [...latest.values()].filter(({ endsAt }) => Date.parse(endsAt) > this.clock.nowMs());
  }
}

async function alertsFor(
  found: Found,
  alerts: { labels?: string[]; includeWaiting?: boolean } = {},
): Promise<Posted[]> {
  await using cluster = new AlertingCluster();
  cluster.add("acme", { findings: [found] });
  cluster.start({ alerts: { ...ALERTS, ...alerts } });
  await cluster.clock.advance(MINUTE_MS);
  return cluster.posted;
}

it.each([false, true])(
  "a link names the default tenant if multi-tenancy is %s",
  async (multitenancyEnabled) => {
    await using cluster = new AlertingCluster();
    cluster.add("anonymous", { findings: [slower("cart")] });
    cluster.start({ alerts: { ...ALERTS, multitenancyEnabled } });
    await cluster.clock.advance(MINUTE_MS);
    expect(cluster.posted[0]!.generatorURL.includes("tenant=anonymous")).toBe(multitenancyEnabled);
  },
);

describe("an alert", () => {
  const finding = {
    verdict: "slower",
    headline: "2.0 needs about 28% more CPU for the same work.",
    change: 0.284,
    changeLow: 0.19,
    changeHigh: 0.376,
    causes: [{ functionName: "Sku", callee: "regexp.MustCompile", file: "validate.go", line: 12 }],
    a: { labelSelector: '{service_name="a&b","app.version"="1 \\"old\\""}', start: 1000n, end: 2000n },
    b: { labelSelector: '{region=~"eu.+",service_name="a&b",version="2.0"}', start: 3000n, end: 4000n },
  };
  const found = { ...slower("a&b"), release: { version: "2.0", previousVersion: "1.0" }, finding };

  it("names the release, the function and the line, and lasts for three intervals", async () => {
    expect(await alertsFor(found, { labels: ["cluster=eu=1"] })).toEqual([
      {
        labels: {
          alertname: "SlowerRelease",
          tenant: "acme",
          service_name: "a&b",
          profile_type: "cpu",
          version: "2.0",
          cluster: "eu=1",
        },
        annotations: {
          summary: "a&b: 2.0 needs about 28% more CPU for the same work.",
          change: "+28%",
          interval: "+19% to +38%",
          previous_version: "1.0",
          function: "Sku",
          callee: "regexp.MustCompile",
          location: "validate.go:12",
          line: "12",
        },
        startsAt: "2026-01-01T00:00:00.000Z",
        endsAt: "2026-01-01T00:16:00.000Z",
        generatorURL: expect.stringMatching(/^https:\/\/hearth\.test\/ui\/compare\?/u),
      },
    ]);
  });

  it("is resolved once with the note of an acceptance, and fires again if that is undone", async () => {
    await using cluster = new AlertingCluster();
    const tenant = cluster.add("acme", { findings: [found] });
    cluster.start({ alerts: ALERTS });
    await cluster.clock.advance(MINUTE_MS);
    const acceptance = { acceptedBy: "ada", note: "It checks more." };
    tenant.findings = [{ ...found, finding: { ...finding, acceptance } }];
    await cluster.clock.advance(2 * INTERVAL_MS);
    expect(cluster.firingServices()).toEqual([]);
    expect(cluster.posted.map(({ annotations }) => annotations["summary"])).toEqual([
      `a&b: ${finding.headline}`,
      `a&b: ${finding.headline} Accepted by ada: It checks more.`,
    ]);
    tenant.findings = [found];
    await cluster.clock.advance(INTERVAL_MS);
    expect(cluster.firingServices()).toEqual(["a&b"]);
  });

  it.each([
    "<!channel>",
    "<https://a.test|docs>",
    "[docs](https://a.test)",
    "https://a.test",
    "@here",
    "*x*",
    "a` <!here> `b",
    "a\u001B[2J\nb",
  ])("lets the name %j act nowhere", async (name) => {
    const causes = [{ functionName: name, callee: name, file: name, line: 1, library: { name } }];
    const headline = `${asWord(name)} needs more in ${inBackticks(name)}.`;
    const [alert] = await alertsFor({
      ...slower(name),
      release: { version: name, previousVersion: name },
      finding: { ...finding, headline, causes },
    });
    const annotations = Object.values(alert!.annotations);
    expect([...annotations, ...Object.values(alert!.labels)].join()).not.toMatch(/[\p{Cc}<>]/u);
    expect(annotations.map((text) => text.replaceAll(/`[^`]*`/gu, "")).join()).not.toMatch(/[`@*[!]|https/u);
  });

  it("links to exactly what was compared", async () => {
    const [alert] = await alertsFor(found);
    expect(Object.fromEntries(new URL(alert?.generatorURL ?? "").searchParams)).toEqual({
      tenant: "acme",
      service: "a&b",
      type: "cpu",
      a: '"app.version"="1 \\"old\\""',
      afrom: "1000",
      ato: "2000",
      b: 'region=~"eu.+",version="2.0"',
      bfrom: "3000",
      bto: "4000",
      from: "1000",
      to: "4000",
    });
  });

  it.each([
    { verdict: "slower", release: { version: "2.0" }, want: ["SlowerRelease"] },
    { verdict: "slower", release: undefined, want: [] },
    { verdict: "leak", release: { version: "2.0" }, want: ["MemoryLeak"] },
    { verdict: "leak", release: undefined, want: ["MemoryLeak"] },
  ])("for $verdict with release $release.version is $want", async ({ verdict, release, want }) => {
    const alerts = await alertsFor({ ...found, release, finding: { ...finding, verdict } });
    expect(alerts.map(({ labels }) => labels["alertname"])).toEqual(want);
  });

  it.each([
    { profileTypeId: "mutex:delay:nanoseconds:contentions:count" },
    { profileTypeId: "wall:wall:nanoseconds:wall:nanoseconds" },
  ])("about $profileTypeId is sent only on request", async (type) => {
    expect(await alertsFor({ ...found, ...type })).toEqual([]);
    expect(await alertsFor({ ...found, ...type }, { includeWaiting: true })).toHaveLength(1);
  });

  it.each([
    { release: { version: "2.0" }, others: [], want: ["GoroutineLeak"] },
    { release: undefined, others: [], want: [] },
    { release: undefined, others: ["memory:inuse_space:bytes:space:bytes"], want: ["GoroutineLeak"] },
  ])("about goroutines with $release and $others is $want", async ({ release, others, want }) => {
    const profileTypeId = "goroutine:goroutine:count:goroutine:count";
    const leak = { ...finding, verdict: "leak", otherProfileTypeIds: others };
    const alerts = await alertsFor({ ...found, profileTypeId, release, finding: leak });
    expect(alerts.map(({ labels }) => labels["alertname"])).toEqual(want);
  });

  it("about drift names its baseline, and is the same for every further release", async () => {
    const drift = { sinceVersion: "1.0", version: "1.8", releaseCount: 8 };
    const [alert] = await alertsFor({ ...found, release: undefined, finding: { ...finding, drift } });
    expect(alert).toMatchObject({
      labels: { alertname: "SlowDrift" },
      annotations: { previous_version: "1.0" },
    });
    expect(alert?.labels).not.toHaveProperty("version");
  });

  it("never starts in the future", async () => {
    const [alert] = await alertsFor({ ...found, timeMs: START_MS + 60 * MINUTE_MS });
    expect(alert?.startsAt).toBe("2026-01-01T00:01:00.000Z");
  });
});

describe("alerts", () => {
  const ENDINGS: { name: string; end: (cluster: Cluster) => unknown }[] = [
    {
      name: "a rollback or fix",
      end: (cluster) => cluster.add("acme", { findings: [{ ...slower("cart"), endMs: START_MS + 1 }] }),
    },
    { name: "the deletion of the profiles", end: (cluster) => cluster.add("acme") },
    { name: "the deletion of the tenant", end: (cluster) => cluster.tenants.delete("acme") },
  ];

  function setUp(): AlertingCluster {
    const cluster = new AlertingCluster();
    cluster.add("acme", { findings: [slower("cart")] });
    cluster.add("other", { findings: [slower("search")] });
    return cluster;
  }

  it("are repeated at every check", async () => {
    await using cluster = setUp();
    cluster.start({ alerts: ALERTS });
    for (let check = 0; check < 10; check++) {
      await cluster.clock.advance(INTERVAL_MS);
      expect(Date.parse(cluster.posted.at(-1)?.endsAt ?? "")).toBe(cluster.clock.nowMs() + 3 * INTERVAL_MS);
    }
    expect(cluster.firingServices()).toEqual(["cart", "search"]);
  });

  it.each(ENDINGS)("are resolved once after $name", async ({ end }) => {
    await using cluster = setUp();
    cluster.start({ alerts: ALERTS });
    await cluster.clock.advance(MINUTE_MS);
    end(cluster);
    await cluster.clock.advance(INTERVAL_MS);
    expect(cluster.firingServices()).toEqual(["search"]);
    await cluster.clock.advance(INTERVAL_MS);
    expect(cluster.posted.filter(({ labels }) => labels["tenant"] === "acme")).toHaveLength(2);
  });

  it.each(ENDINGS)("are resolved after $name while the process was down", async ({ end }) => {
    await using cluster = setUp();
    const monitor = cluster.start({ alerts: ALERTS });
    await cluster.clock.advance(MINUTE_MS);
    await monitor[Symbol.asyncDispose]();
    end(cluster);
    cluster.start({ alerts: ALERTS });
    await cluster.clock.advance(MINUTE_MS);
    expect(cluster.firingServices()).toEqual(["search"]);
  });

  it("are resolved as soon as a deletion is known, unless their finding remains", async () => {
    await using cluster = setUp();
    cluster.add("acme", { findings: [slower("cart"), slower("mail")] });
    cluster.start({ alerts: ALERTS });
    await cluster.clock.advance(MINUTE_MS);
    cluster.add("acme", { findings: [slower("mail")] });
    await cluster.forget("acme");
    const resolved = cluster.posted.filter(({ endsAt }) => Date.parse(endsAt) <= cluster.clock.nowMs());
    expect(resolved.map(({ labels }) => labels["service_name"])).toEqual(["cart"]);
  });

  it.each([
    { name: "URL", ours: ALERTS, theirs: { ...ALERTS, externalUrl: "https://hearth.test" } },
    { name: "labels", ours: { ...ALERTS, labels: ["zone=a"] }, theirs: { ...ALERTS, labels: ["zone=b"] } },
  ])("of a cluster with other $name are left alone", async ({ ours, theirs }) => {
    await using cluster = setUp();
    const monitor = cluster.start({ alerts: theirs });
    await cluster.clock.advance(MINUTE_MS);
    await monitor[Symbol.asyncDispose]();
    cluster.tenants.clear();
    cluster.start({ alerts: ours });
    await cluster.clock.advance(MINUTE_MS);
    expect(cluster.firingServices()).toEqual(["cart", "search"]);
  });

  it("are not resolved because their findings cannot be read", async () => {
    await using cluster = setUp();
    cluster.start({ alerts: ALERTS });
    await cluster.clock.advance(MINUTE_MS);
    cluster.add("acme", { isDown: true });
    await cluster.clock.advance(2 * INTERVAL_MS);
    expect(cluster.firingServices()).toEqual(["cart", "search"]);
  });

  it.each([
    { name: "still sends profiles", newestMs: undefined },
    { name: "has stopped sending profiles", newestMs: START_MS },
  ])("catch up after an outage of the queries if the tenant $name", async ({ newestMs }) => {
    await using cluster = new AlertingCluster();
    const tenant = cluster.add("acme", { newestMs, findings: [slower("cart")] });
    cluster.start({ alerts: ALERTS });
    cluster.start({ alerts: ALERTS });
    await cluster.clock.advance(MINUTE_MS);
    Object.assign(tenant, { isDown: true, dueChecks: 1, findings: [slower("mail")] });
    await cluster.clock.advance(4 * INTERVAL_MS);
    tenant.isDown = false;
    await cluster.clock.advance(2 * INTERVAL_MS);
    expect([cluster.firingServices(), tenant.dueChecks]).toEqual([["mail"], 0]);
  });

  it("and resolutions that could not be sent are counted, and sent at the next check", async () => {
    await using cluster = setUp();
    const monitor = cluster.start({ alerts: ALERTS });
    await cluster.clock.advance(MINUTE_MS);
    cluster.add("acme", { findings: [slower("mail")] });
    cluster.isDown = true;
    await cluster.clock.advance(INTERVAL_MS);
    cluster.isDown = false;
    await cluster.clock.advance(INTERVAL_MS);
    expect(cluster.firingServices()).toEqual(["search", "mail"]);
    expect(await monitor.metric("alerts_failed_total")).toEqual(['{alertmanager="http://one/am"} 6']);
    expect(await monitor.metric("alerts_sent_total")).toEqual(['{alertmanager="http://one/am"} 7']);
  });

  it("are all sent, however many there are", async () => {
    await using cluster = new AlertingCluster();
    cluster.add("acme", { findings: Array.from({ length: 200 }, (_, n) => slower(`service-${n}`)) });
    cluster.start({ alerts: ALERTS });
    await cluster.clock.advance(MINUTE_MS);
    expect(cluster.firingServices()).toHaveLength(200);
  });

  it("reach one Alertmanager, and checks and the metric go on, while another one hangs", async () => {
    await using cluster = setUp();
    const monitor = cluster.start({
      alerts: { ...ALERTS, alertmanagerUrls: ["http://dead", "http://one/am/"] },
    });
    await cluster.clock.advance(MINUTE_MS);
    const tenant = cluster.add("acme");
    await cluster.clock.advance(INTERVAL_MS);
    expect(cluster.firingServices()).toEqual(["search"]);
    expect(await monitor.metric()).toHaveLength(1);
    expect(tenant.refreshMinutes).toEqual([5]);
  });
});
