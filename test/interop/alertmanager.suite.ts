/** Sends findings from a real server to a real Alertmanager, which notifies a webhook. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { freePorts } from "@hearth/testing";

import { Tenant, TYPE } from "../integration/deletion/deletion-client.ts";
import { pushHistory, SLOW, USUAL } from "../integration/findings/push-history.ts";
import { runProgram } from "../support/commands.ts";
import { longPushTimeouts, ServerProcess } from "../support/server-process.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { waitUntil } from "../support/wait-until.ts";

interface Alert {
  readonly labels: Record<string, string>;
  readonly annotations: Record<string, string>;
  readonly generatorURL: string;
  readonly endsAt: string;
}

const TIMEOUT_MS = 120_000;
const EXTERNAL_URL = "https://profiles.example.com/hearth";

describe("a real Alertmanager", () => {
  const folder = temporaryFolder("alertmanager");
  const opened = new AsyncDisposableStack();
  const notified: (Alert & { status: string })[] = [];
  let alertmanagerUrl: string;

  beforeAll(async () => {
    const webhook = createServer((request, response) => {
      void json(request).then((body) => {
        notified.push(...(body as { alerts: typeof notified }).alerts);
        return response.end();
      });
    });
    await once(opened.use(webhook).listen(0, "127.0.0.1"), "listening");
    const url = `http://127.0.0.1:${(webhook.address() as AddressInfo).port}`;
    alertmanagerUrl = await startAlertmanager(opened, folder.path, {
      route: { receiver: "webhook", group_by: ["..."], group_wait: "0s", group_interval: "1s" },
      receivers: [{ name: "webhook", webhook_configs: [{ url }] }],
    });
  }, TIMEOUT_MS);

  afterAll(async () => {
    await opened.disposeAsync();
    folder.remove();
  }, TIMEOUT_MS);

  const firing = async (service: string): Promise<Alert | undefined> => {
    const alerts = (await (await fetch(`${alertmanagerUrl}/api/v2/alerts`)).json()) as Alert[];
    return alerts.find(({ labels }) => labels["service_name"] === service);
  };
  const notice = (service: string, status: string): Alert | undefined =>
    notified.find((alert) => alert.labels["service_name"] === service && alert.status === status);
  const startHearth = async (interval: string): Promise<ServerProcess> => {
    const flags = [
      ...longPushTimeouts,
      "-validation.reject-older-than=0",
      // Nothing listens at the first URL.
      `-alerts.alertmanager-urls=http://127.0.0.1:1,${alertmanagerUrl}`,
      `-alerts.external-url=${EXTERNAL_URL}`,
      `-query-frontend.change-check-interval=${interval}`,
    ];
    return opened.use(await ServerProcess.start({ dir: folder.path, flags }));
  };

  it(
    "gets a slower release, and its resolution after a rollback, or a deletion during a restart",
    async () => {
      let server = await startHearth("5s");
      const client = (): Tenant => new Tenant(server.url, "anonymous");
      const until = (what: string, isDone: () => unknown): Promise<void> =>
        waitUntil(async () => Boolean(await isDone()), {
          timeoutMs: TIMEOUT_MS,
          what: () => `${what}\n${server.logs}`,
        });
      // Alertmanager decides by the real time whether an alert has ended.
      const nowMs = Date.now();
      const push = (service: string, version: string, [fromMinute, toMinute]: [number, number]) =>
        pushHistory(client(), {
          service,
          startMs: nowMs,
          fromMinute,
          toMinute,
          at: () => ({ version, costs: version === "1.5.0" ? SLOW : USUAL }),
        });

      await Promise.all([
        // A profile from the near future keeps the tenant active, however long the test takes.
        client().push("clock", "pod", nowMs + 9 * MINUTE_MS),
        push("orders", "1.4.0", [-90, -60]),
        push("orders", "1.5.0", [-60, -20]),
        push("secret", "1.4.0", [-90, -60]),
        push("secret", "1.5.0", [-60, 0]),
      ]);
      await until("both alerts have fired", () => notice("orders", "firing") && notice("secret", "firing"));
      const alert = await firing("orders");
      expect(alert?.labels).toEqual({
        alertname: "SlowerRelease",
        tenant: "anonymous",
        service_name: "orders",
        profile_type: TYPE,
        version: "1.5.0",
      });
      expect(alert?.annotations).toMatchObject({
        summary: expect.stringContaining("1.5.0 needs about 30% more CPU"),
        change: "+30%",
        function: "main.price",
        location: "/app/price.go:7",
      });
      expect(alert?.generatorURL).toContain(`${EXTERNAL_URL}/compare?service=orders`);

      await push("orders", "1.4.0", [-20, 0]);
      let lastEndsMs = 0;
      await until("the rollback has resolved its alert", async () => {
        lastEndsMs = Date.parse((await firing("orders"))?.endsAt ?? "") || lastEndsMs;
        return notice("orders", "resolved");
      });
      // The alert did not merely run out.
      expect(Date.parse(notice("orders", "resolved")?.endsAt ?? "")).toBeLessThan(lastEndsMs);
      expect(await firing("orders")).toBeUndefined();

      // Prolong the other alert, so that only Hearth can end it while the test runs.
      const prolonged = { ...(await firing("secret")), endsAt: new Date(Date.now() + 60 * MINUTE_MS) };
      await server.kill("SIGKILL");
      const headers = { "content-type": "application/json" };
      await fetch(`${alertmanagerUrl}/api/v2/alerts`, {
        method: "POST",
        headers,
        body: JSON.stringify([prolonged]),
      });
      server = await startHearth("0");
      await client().delete({ selector: '{service_name="secret"}', reason: "a test" });
      await server.kill("SIGKILL");
      expect(await firing("secret")).toBeDefined();
      server = await startHearth("5s");
      await until("the deletion has resolved its alert", () => notice("secret", "resolved"));
    },
    5 * TIMEOUT_MS,
  );

  it("accepts the example in the docs", async () => {
    const page = readFileSync(
      join(import.meta.dirname, "..", "..", "docs", "guides", "finding-alerts.md"),
      "utf8",
    );
    const path = join(folder.path, "example.yaml");
    writeFileSync(path, /```yaml\n(.*?)```/su.exec(page)?.[1] ?? "");
    expect(await runProgram("amtool", ["check-config", path])).toContain("2 receivers");
  });
});

/** Returns the URL of an Alertmanager that runs until `opened` is disposed of. */
async function startAlertmanager(opened: AsyncDisposableStack, dir: string, config: object): Promise<string> {
  const [port] = await freePorts(1);
  writeFileSync(join(dir, "alertmanager.yaml"), JSON.stringify(config));
  const child = spawn("prometheus-alertmanager", [
    `--config.file=${join(dir, "alertmanager.yaml")}`,
    `--storage.path=${join(dir, "alertmanager")}`,
    `--web.listen-address=127.0.0.1:${port}`,
    "--cluster.listen-address=",
  ]);
  await once(child, "spawn").catch((cause: unknown) => {
    throw new Error("cannot start Alertmanager; install it with: npm run tools -- interop", { cause });
  });
  const closed = once(child, "close");
  opened.defer(async () => {
    child.kill("SIGKILL");
    await closed;
  });
  let logs = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => (logs += text));
  const url = `http://127.0.0.1:${port}`;
  const isReady = async () => (await fetch(`${url}/-/ready`).catch(() => undefined))?.ok === true;
  await waitUntil(isReady, { timeoutMs: TIMEOUT_MS, what: () => `Alertmanager is ready\n${logs}` });
  return url;
}
