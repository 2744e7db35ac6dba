/** Records rules in a real Prometheus, by remote write and by scraping. */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";
import { buffer } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { systemClock } from "@hearth/runtime";
import { buildPprof, freePorts } from "@hearth/testing";

import { Tenant, TYPE } from "../integration/deletion/deletion-client.ts";
import { CA_PATH } from "../support/certificates.ts";
import { longPushTimeouts, ServerProcess } from "../support/server-process.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { waitUntil } from "../support/wait-until.ts";

const TIMEOUT_MS = 120_000;
const WINDOW_MS = 4000;
const DELAY_MS = 4000;
const PODS = ["a", "b", "c"];
const STATIC_RULE = {
  metric_name: "profiles_recorded_cpu",
  matchers: [`{__profile_type__="${TYPE}"}`],
  group_by: ["service_name", "pod"],
  external_labels: [{ name: "team", value: "shop" }],
};

class Prometheus implements AsyncDisposable {
  readonly url: string;
  readonly #dir: string;
  #child: ChildProcess | undefined;

  constructor(dir: string, port: number) {
    this.#dir = dir;
    this.url = `http://127.0.0.1:${port}`;
  }

  async start(config: object = {}): Promise<void> {
    writeFileSync(`${this.#dir}.yaml`, JSON.stringify(config));
    const child = spawn("prometheus", [
      `--config.file=${this.#dir}.yaml`,
      `--storage.tsdb.path=${this.#dir}`,
      `--web.listen-address=${new URL(this.url).host}`,
      "--web.enable-remote-write-receiver",
    ]);
    await once(child, "spawn").catch((cause: unknown) => {
      throw new Error("cannot start Prometheus; install it with: npm run tools -- interop", { cause });
    });
    this.#child = child;
    let logs = "";
    child.stderr.setEncoding("utf8").on("data", (text: string) => (logs += text));
    const isReady = async () => (await fetch(`${this.url}/-/ready`).catch(() => undefined))?.ok === true;
    await waitUntil(isReady, { timeoutMs: TIMEOUT_MS, what: () => `Prometheus is ready\n${logs}` });
  }

  /** Returns the value of each series of the result, by the value of its label `pod`. */
  async byPod(query: string): Promise<Record<string, number>> {
    const response = await fetch(`${this.url}/api/v1/query?${new URLSearchParams({ query }).toString()}`);
    const { data } = (await response.json()) as {
      data: { result: { metric: { pod?: string }; value: [number, string] }[] };
    };
    return Object.fromEntries(data.result.map(({ metric, value }) => [metric.pod ?? "", Number(value[1])]));
  }

  totals(selector: string): Promise<Record<string, number>> {
    return this.byPod(`sum by (pod) (sum_over_time(${selector}[1h]))`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child?.exitCode !== null) return;
    this.#child.kill("SIGTERM");
    await once(this.#child, "close");
  }
}

describe("a real Prometheus behind TLS and a token, and two rulers", () => {
  const folder = temporaryFolder("rules");
  const opened = new AsyncDisposableStack();
  const startMs = Date.now();
  const rulers: ServerProcess[] = [];
  let prometheus: Prometheus;
  let storage: ServerProcess;
  /** Runs after Prometheus has accepted a request, and before the ruler gets the response. */
  let beforeResponse: (() => Promise<void>) | undefined;

  const api = (): Tenant => new Tenant(rulers[0]!.url, "acme");
  const until = (what: string, isDone: () => unknown): Promise<void> =>
    waitUntil(async () => Boolean(await isDone()), {
      timeoutMs: TIMEOUT_MS,
      what: () => `${what}\n${rulers.map(({ logs }) => logs).join("\n")}`,
    });
  const states = async (): Promise<string[]> => {
    const response = (await api().call("hearth.v1.RulerService/ListRuleStatuses", {})) as {
      rules: { state: string }[];
    };
    return response.rules.map(({ state }) => state);
  };

  async function startProxy(): Promise<string> {
    const [cert, key] = ["node.crt", "node.key"].map((name) => readFileSync(join(dirname(CA_PATH), name)));
    const proxy = createServer({ cert, key }, (request, response) => {
      const forward = async (): Promise<number> => {
        const { authorization, "x-team": team, "x-scope-orgid": tenant } = request.headers;
        if (authorization !== "Bearer secret" || team !== "shop" || tenant !== "acme") return 401;
        const names = ["content-type", "content-encoding", "x-prometheus-remote-write-version"];
        const headers = names.map((name): [string, string] => [name, String(request.headers[name])]);
        const { status } = await fetch(prometheus.url + request.url, {
          method: "POST",
          headers,
          body: await buffer(request),
        });
        await beforeResponse?.();
        return status;
      };
      forward().then(
        (status) => response.writeHead(status).end(),
        () => response.destroy(),
      );
    });
    await once(opened.use(proxy).listen(0, "127.0.0.1"), "listening");
    return `https://localhost:${(proxy.address() as AddressInfo).port}`;
  }

  /** Pushes a profile twice, as an agent does that has missed the response. */
  async function push(service: string, pod: string, timeMs: number, value: number): Promise<void> {
    const profile = buildPprof({
      sampleTypes: [["cpu", "nanoseconds"]],
      periodType: ["cpu", "nanoseconds"],
      period: 1,
      timeNanos: BigInt(timeMs) * 1_000_000n,
      // Such a short profile lies in one window.
      durationNanos: 1_000_000n,
      samples: [
        { stack: ["idle", "main"], values: [1000] },
        // The function calls itself, and the last pod never runs it.
        ...(pod === "c" ? [] : [{ stack: ["malloc", "parse", "parse", "main"], values: [value] }]),
      ],
    });
    const labels = Object.entries({ __name__: "process_cpu", service_name: service, pod }).map(
      ([name, text]) => ({ name, value: text }),
    );
    const request = {
      series: [
        { labels, samples: [{ rawProfile: Buffer.from(profile).toString("base64"), ID: `pod-${pod}` }] },
      ],
    };
    for (let copy = 0; copy < 2; copy++)
      await new Tenant(storage.url, "acme").call("push.v1.PusherService/Push", request);
  }

  /** Asks Hearth for the total of each pod, with a method that the rulers don't use. */
  async function queried(service: string, withFunctions: string[] = []): Promise<Record<string, number>> {
    const totals = PODS.map(async (pod) => {
      const { total = 0 } = (await api().call("hearth.v1.AnalysisService/AnalyzeProfile", {
        profileTypeId: TYPE,
        labelSelector: `{service_name="${service}",pod="${pod}"}`,
        start: startMs,
        end: Date.now(),
        filter: { withFunctions },
      })) as { total?: number };
      return [pod, total] as const;
    });
    return Object.fromEntries(await Promise.all(totals));
  }

  async function untilRecorded(timeMs: number): Promise<void> {
    await until("all rules have caught up", async () => {
      const response = (await api().call("hearth.v1.RulerService/ListRuleStatuses", {})) as {
        rules: { lastSuccessMs?: number }[];
      };
      return response.rules.every(({ lastSuccessMs = 0 }) => lastSuccessMs > timeMs);
    });
  }

  beforeAll(async () => {
    prometheus = opened.use(new Prometheus(join(folder.path, "receiver"), (await freePorts(1))[0]!));
    await prometheus.start();
    const common = [...longPushTimeouts, "-auth.multitenancy-enabled=true"];
    const target = "-target=distributor,segment-writer,metastore,query-backend,compaction-worker";
    storage = opened.use(await ServerProcess.start({ dir: folder.path, flags: [...common, target] }));
    const flags = [
      ...common,
      "-target=query-frontend",
      `-metastore.address=${storage.rpcAddress}`,
      `-query-backend.address=${storage.rpcAddress}`,
      "-compaction-worker.metrics-exporter.enabled=true",
      `-compaction-worker.metrics-exporter.remote-write-address=${await startProxy()}/api/v1/write`,
      `-compaction-worker.metrics-exporter.rules-source.static=${JSON.stringify([STATIC_RULE])}`,
      `-ruler.evaluation-interval=${WINDOW_MS}ms`,
      `-ruler.evaluation-delay=${DELAY_MS}ms`,
      `-ruler.ca-file=${CA_PATH}`,
      "-ruler.bearer-token=secret",
      "-ruler.headers=X-Team=shop",
    ];
    for (let count = 0; count < 2; count++)
      rulers.push(opened.use(await ServerProcess.start({ dir: folder.path, flags })));
    await api().call("settings.v1.RecordingRulesService/UpsertRecordingRule", {
      id: "parse",
      metricName: "profiles_recorded_parse",
      matchers: [`{__profile_type__="${TYPE}"}`, '{service_name="checkout"}'],
      groupBy: ["pod"],
      stacktraceFilter: { functionName: { functionName: "parse" } },
    });
    await untilRecorded(0);
  }, 4 * TIMEOUT_MS);

  afterAll(async () => {
    await opened.disposeAsync();
    folder.remove();
  }, TIMEOUT_MS);

  it(
    "gets the only profile of an idle server within the delay plus one window",
    async () => {
      await systemClock.sleep(WINDOW_MS - (Date.now() % WINDOW_MS) + WINDOW_MS / 4);
      const timeMs = Date.now();
      await push("idle", "a", timeMs, 5);
      const selector = 'profiles_recorded_cpu{service_name="idle",team="shop",profiles_rule_id=~"[a-z]{10}"}';
      await until("the sample has arrived", async () => (await prometheus.totals(selector))["a"] === 1005);
      expect(Date.now() - timeMs).toBeLessThanOrEqual(DELAY_MS + WINDOW_MS);
      const endMs = timeMs - (timeMs % WINDOW_MS) + WINDOW_MS;
      expect(await prometheus.byPod(`timestamp(${selector})`)).toEqual({ a: endMs / 1000 });
    },
    TIMEOUT_MS,
  );

  it(
    "adds up to the totals of queries through kill -9, retried pushes and an outage",
    async () => {
      const stop = new AbortController();
      const pushing = (async () => {
        for (let value = 1; !stop.signal.aborted; value++) {
          // Most of these times are the first or the last millisecond of a window.
          const nowMs = Date.now();
          const edgeMs = nowMs - (nowMs % WINDOW_MS) - (value % 2);
          await push("checkout", PODS[value % 3]!, nowMs % WINDOW_MS < 2000 ? edgeMs : nowMs, value);
          await systemClock.sleep(100);
        }
      })();
      const killAll = async (): Promise<void> =>
        void (await Promise.all(rulers.map((ruler) => ruler.kill("SIGKILL"))));
      const restartAll = async (): Promise<void> => {
        for (const [index, ruler] of rulers.entries())
          if (!ruler.isRunning) rulers[index] = opened.use(await ruler.restart());
      };
      try {
        // The rulers die when Prometheus has their samples, but they don't know that yet.
        const killed = Promise.withResolvers<void>();
        beforeResponse = () => killAll().then(killed.resolve);
        await killed.promise;
        beforeResponse = undefined;
        await restartAll();
        await untilRecorded(Date.now() - DELAY_MS);

        // They die again while samples wait for a receiver that is down.
        await prometheus[Symbol.asyncDispose]();
        await until("the rules report the outage", async () =>
          (await states()).every((state) => state === "failing"),
        );
        await killAll();
        await restartAll();
        await systemClock.sleep(2 * WINDOW_MS);
        await prometheus.start();

        // One ruler dies for good, and the other has to continue.
        await rulers[1]!.kill("SIGKILL");
        await untilRecorded(Date.now() - DELAY_MS);
      } finally {
        stop.abort();
        await pushing;
      }
      await untilRecorded(Date.now());

      const [all, parse] = [await queried("checkout"), await queried("checkout", ["parse"])];
      expect(parse["a"]).toBeGreaterThan(0);
      expect(await prometheus.totals('profiles_recorded_cpu{service_name="checkout"}')).toEqual(all);
      expect(await prometheus.totals('profiles_recorded_parse{profiles_rule_id="parse"}')).toEqual({
        ...parse,
        c: 0,
      });
      expect(await states()).toEqual(["ok", "ok"]);
    },
    4 * TIMEOUT_MS,
  );

  it(
    "stores each window once when it scrapes several times per window",
    async () => {
      // Prometheus 2 cannot send the tenant's header, so this server has a single tenant.
      const flags = [
        "-ruler.enabled",
        `-ruler.evaluation-interval=${WINDOW_MS}ms`,
        `-ruler.evaluation-delay=${DELAY_MS}ms`,
        `-ruler.static-rules=${JSON.stringify([STATIC_RULE])}`,
      ];
      await using server = await ServerProcess.start({
        dir: join(folder.path, "single"),
        flags: [...longPushTimeouts, ...flags],
      });
      await using scraper = new Prometheus(join(folder.path, "scraper"), (await freePorts(1))[0]!);
      const job = { job_name: "rules", scrape_interval: "1s", metrics_path: "/api/v1/rules/metrics" };
      await scraper.start({
        scrape_configs: [{ ...job, static_configs: [{ targets: [new URL(server.url).host] }] }],
      });
      await until("Prometheus scrapes", async () => (await scraper.byPod("up"))[""] === 1);
      const pod = 'a"\\ü';
      // Each profile lasts until the next, and so fills exactly one window.
      const startMs = Math.ceil(systemClock.nowMs() / WINDOW_MS) * WINDOW_MS;
      for (const window of [1, 2, 3])
        await new Tenant(server.url, "anonymous").push("scraped", pod, startMs + window * WINDOW_MS);
      await until(
        "the scraped samples are complete",
        async () => (await scraper.totals("profiles_recorded_cpu"))[pod] === 21,
      );
      await systemClock.sleep(WINDOW_MS);
      expect(await scraper.byPod("count_over_time(profiles_recorded_cpu[1h])")).toEqual({ [pod]: 3 });
    },
    2 * TIMEOUT_MS,
  );

  it("turns on Drilldown's flags, and protects static rules", async () => {
    const { featureFlags } = (await api().call(
      "capabilities.v1.FeatureFlagsService/GetFeatureFlags",
      {},
    )) as { featureFlags: object[] };
    expect(featureFlags.slice(0, 2)).toMatchObject([
      { name: "pyroscopeRuler", enabled: true },
      { name: "pyroscopeRulerFunctions", enabled: true },
    ]);
    const { rules } = (await api().call("settings.v1.RecordingRulesService/ListRecordingRules", {})) as {
      rules: { id: string }[];
    };
    expect(rules).toMatchObject([{ provisioned: true, profileType: TYPE }, { id: "parse" }]);
    await expect(
      api().call("settings.v1.RecordingRulesService/DeleteRecordingRule", { id: rules[0]!.id }),
    ).rejects.toThrow("-ruler.static-rules");
  });
});
