import assert from "node:assert/strict";

import { systemClock } from "@hearth/runtime";

import { ALLOC_SPACE, buildAllocator, Reader, STEADY_PERIOD_MS } from "../../interop/scraping/allocator.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { imageValues, type Images } from "./images.ts";
import { eventually, type Namespace } from "./namespace.ts";
import { say, step } from "./progress.ts";
import type { Release } from "./release.ts";
import { startProxy } from "./tool-pods.ts";

const PODS = ["shop-a", "shop-b", "shop-c"];
const PORT = 6060;
/** The chart's default. */
const INTERVAL_MS = 15_000;

/**
 * Annotated pods must appear with the chart's defaults. Then the scrapers are scaled to two and
 * back, and no pod may seem to allocate more than it does.
 */
export async function testScraping(release: Release, images: Images): Promise<void> {
  const { namespace } = release;
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(async () => {
    const name = `hearth-scraper.${namespace.name}`;
    await namespace.kubectl("delete", "clusterrole,clusterrolebinding", name, "--ignore-not-found");
  });
  await step("install", () => release.apply({ ...imageValues(images.current), "alloy.enabled": true }));
  using proxy = await startProxy(namespace, images.tools, () => "hearth");
  const reader = new Reader(proxy.url, { "x-scope-orgid": "anonymous" });
  const selectorOf = (pod: string): string => `{namespace="${namespace.name}",pod="${pod}"}`;
  const waitForDeltas = (count: number): Promise<void> => {
    const fromMs = systemClock.nowMs();
    return eventually(async () => {
      for (const pod of PODS) {
        const times = await reader.times(ALLOC_SPACE, selectorOf(pod));
        assert.ok(times.filter((timeMs) => timeMs > fromMs).length >= count, `${pod} lacks new deltas`);
      }
    });
  };

  await step("start annotated pods", () => startPrograms(namespace, images.tools));
  await step("find their profiles", () => waitForDeltas(2));
  const valuesOf = (name: string): Promise<string[]> => reader.labelValues(name, selectorOf("shop-a"));
  assert.deepEqual(await valuesOf("__name__"), ["memory", "process_cpu"]);
  assert.deepEqual(await valuesOf("service_name"), [`${namespace.name}/shop`]);
  assert.deepEqual(await valuesOf("version"), [images.tools.split(":").at(-1)]);

  const [first] = await namespace.pods("scraper");
  await step("scale to two scrapers", () => release.apply({ "scraper.replicaCount": 2 }));
  await waitForDeltas(2);
  for (const { name } of await namespace.pods("scraper"))
    assert.match(await namespace.get(name, "/metrics"), /^pyroscope_scraper_replicas 2$/mu);
  const { targets, problems } = await reader.targets();
  assert.deepEqual(problems, []);
  assert.equal(
    targets.filter(({ serviceName }) => serviceName.startsWith(namespace.name)).length,
    2 * PODS.length,
  );

  // If the first scraper goes, every pod has been handed over, however the two had divided them.
  await namespace.kubectl("annotate", "pod", first!.name, "controller.kubernetes.io/pod-deletion-cost=-1");
  await step("scale back to one", () => release.apply({ "scraper.replicaCount": 1 }));
  assert.notEqual((await namespace.pods("scraper"))[0]?.name, first!.name);
  await waitForDeltas(2);
  for (const pod of PODS) await checkSums(namespace, pod, await reader.steadyBlocks(selectorOf(pod)));

  await step("restrict the scraper to this namespace", async () => {
    await release.apply({ "scraper.namespaces": [namespace.name] });
    await namespace.kubectl("delete", "pod", "--selector=app.kubernetes.io/component=scraper");
    await waitForDeltas(1);
    await eventually(async () => assert.deepEqual((await reader.targets()).problems, []));
  });
  await step("remove an annotation", async () => {
    await namespace.kubectl("annotate", "pod", PODS[0]!, "profiles.grafana.com/cpu.scrape-");
    await eventually(async () => assert.equal((await reader.targets()).targetCount, 2 * PODS.length - 1));
  });
  await step("helm test", () => release.test());
}

async function checkSums(
  namespace: Namespace,
  pod: string,
  scrapes: readonly { timeMs: number; count: number }[],
): Promise<void> {
  const script = `fetch("http://127.0.0.1:${PORT}/steady").then((r) => r.text()).then(console.log)`;
  const allocated = Number(await namespace.exec(pod, "node", "--eval", script));
  const counts = scrapes.map(({ count }) => count);
  const slotCount = (scrapes.at(-1)!.timeMs - scrapes[0]!.timeMs) / INTERVAL_MS + 1;
  say(`${pod} allocated ${allocated} blocks; ${slotCount} slots have ${counts.join(" ")}`);
  assert.ok(counts.reduce((sum, count) => sum + count) <= allocated, "more is stored than was allocated");
  assert.ok(Math.max(...counts) < (1.3 * INTERVAL_MS) / STEADY_PERIOD_MS, "an interval counts twice");
  assert.equal(new Set(scrapes.map(({ timeMs }) => timeMs % INTERVAL_MS)).size, 1);
  assert.ok(slotCount - counts.length <= 2, "each of at most two handovers may cost only one interval");
}

/** The tools image has no Go program, so each pod waits until we have copied one into it. */
async function startPrograms(namespace: Namespace, image: string): Promise<void> {
  const annotations = {
    "profiles.grafana.com/cpu.scrape": "true",
    "profiles.grafana.com/cpu.port": String(PORT),
    "profiles.grafana.com/memory.scrape": "true",
    "profiles.grafana.com/memory.port_name": "pprof",
  };
  const container = {
    name: "shop",
    image,
    command: ["sh", "-c", `until [ -x /tmp/ready ]; do sleep 1; done; exec /tmp/ready :${PORT}`],
    ports: [{ name: "pprof", containerPort: PORT }],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
    volumeMounts: [{ name: "tmp", mountPath: "/tmp" }],
  };
  const spec = {
    containers: [container],
    volumes: [{ name: "tmp", emptyDir: {} }],
    securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
    terminationGracePeriodSeconds: 1,
  };
  await namespace.add(
    ...PODS.map((name) => ({ apiVersion: "v1", kind: "Pod", metadata: { name, annotations }, spec })),
  );
  const folder = temporaryFolder("allocator");
  try {
    const program = await buildAllocator(folder.path, { GOOS: "linux" });
    for (const pod of PODS) {
      await namespace.kubectl("wait", `pod/${pod}`, "--for=condition=Ready", "--timeout=3m");
      await namespace.kubectl("cp", program, `${pod}:/tmp/copy`);
      await namespace.exec(pod, "sh", "-c", "chmod +x /tmp/copy && mv /tmp/copy /tmp/ready");
    }
  } finally {
    folder.remove();
  }
}
