/**
 * Installs the Helm chart in the cluster that `KUBECONFIG` points to, and disrupts the installation
 * under load. See test/README.md for the required tools and environment variables.
 *
 *   npm run suite -- kubernetes [--only SCENARIO]... [--keep]
 *
 * The scenarios are single-binary, microservices, lost-index, authentication, corrections,
 * mode-switch, scraping and ebpf. With `--keep`, a failed run leaves its namespace in place for
 * inspection.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { parseArgs } from "node:util";

import { systemClock } from "@hearth/runtime";

import { describeLoad, checkLoad } from "../../faults/cluster/load-report.ts";
import { SteadyLoad } from "../../faults/cluster/steady-load.ts";
import { earlierSources } from "../../support/last-release.ts";
import { testAuthentication } from "./authentication.ts";
import { checkClients, checkOverrides } from "./clients.ts";
import { testCorrections } from "./corrections.ts";
import { deleteLeader, evictTwo, killProcess, rebuildLostIndex } from "./disruptions.ts";
import { testEbpf } from "./ebpf.ts";
import { imageValues, provideImages, type Images } from "./images.ts";
import { testModeSwitch } from "./mode-switch.ts";
import { Namespace } from "./namespace.ts";
import { say, step } from "./progress.ts";
import { LIGHT_LOAD, Release, SMALL_MICROSERVICES } from "./release.ts";
import { testScraping } from "./scraping.ts";
import { startProxy, startS3Server } from "./tool-pods.ts";

const COMPONENTS = [
  "distributor",
  "segment-writer",
  "metastore",
  "compaction-worker",
  "query-frontend",
  "query-backend",
];
const SCENARIOS: Readonly<Record<string, (release: Release, images: Images) => Promise<void>>> = {
  "single-binary": testSingleBinary,
  microservices: testMicroservices,
  "lost-index": testLostIndex,
  authentication: testAuthentication,
  corrections: testCorrections,
  "mode-switch": testModeSwitch,
  scraping: testScraping,
  ebpf: testEbpf,
};

const { values: options } = parseArgs({
  options: { only: { type: "string", multiple: true }, keep: { type: "boolean" } },
});
const chosen = options.only ?? Object.keys(SCENARIOS);
for (const name of chosen)
  assert.ok(name in SCENARIOS, `--only must be one of: ${Object.keys(SCENARIOS).join(", ")}`);

using earlier = await earlierSources();
say(`the upgrade starts from ${earlier.name}`);
const images = await step("provide the images", () => provideImages(process.env, earlier.path));
say(`HEARTH_IMAGE=${images.current} EARLIER_IMAGE=${images.earlier} TOOLS_IMAGE=${images.tools}`);
let failedCount = 0;
for (const name of chosen) if (!(await passes(name))) failedCount++;
say(`${chosen.length - failedCount} passed, ${failedCount} failed`);
process.exitCode = failedCount === 0 ? 0 : 1;

async function testSingleBinary(release: Release): Promise<void> {
  const { namespace } = release;
  await step("install", () => release.apply(imageValues(images.current)));
  await step("helm test", () => release.test());
  using proxy = await startProxy(namespace, images.tools, () => "hearth");
  await step("push and query with each protocol", () => checkClients(namespace, proxy.url));
  await step("reload the overrides", () => checkOverrides(release, proxy.url));

  await using load = SteadyLoad.start({ ...LIGHT_LOAD, url: proxy.url });
  await disrupt(load, "kill the process", () => killProcess(release, "all"));
  await disrupt(load, "grow to three pods", () => release.apply({ "pyroscope.replicaCount": 3 }));
  await assert.rejects(release.submit({ "pyroscope.replicaCount": 1 }), /3 metastore nodes are running/u);
  const report = await load.finish();
  say(describeLoad(report));
  // With a single pod, downtime during a restart is expected. We therefore disable the latency
  // limits, but still check that no data was lost.
  assert.deepEqual(checkLoad(report, { p99Ms: Infinity, maxMs: Infinity }), []);
}

async function testMicroservices(release: Release): Promise<void> {
  const { namespace } = release;
  const values = {
    "architecture.microservices.enabled": true,
    ...imageValues(images.earlier),
  };
  const earlierChart = join(earlier.path, "deploy", "helm", "hearth");
  await step("install the earlier chart and image", () => release.apply(values, earlierChart));
  await step("helm test", () => release.test());
  using proxy = await startProxy(namespace, images.tools, (component) => `hearth-${component}`);

  await using load = SteadyLoad.start({ ...LIGHT_LOAD, url: proxy.url });
  await disrupt(load, "run undisturbed", () => systemClock.sleep(20_000));
  await disrupt(load, "upgrade every component", () => upgrade(release));
  await disrupt(load, "push and query with each protocol", () => checkClients(namespace, proxy.url));
  await disruptMicroservices(release, load);
  const report = await load.finish();
  say(describeLoad(report));
  assert.deepEqual(checkLoad(report), []);
}

async function testLostIndex(release: Release): Promise<void> {
  const values = {
    "architecture.microservices.enabled": true,
    ...SMALL_MICROSERVICES,
    ...imageValues(images.current),
  };
  await step("install", () => release.apply(values));
  using proxy = await startProxy(release.namespace, images.tools, (component) => `hearth-${component}`);

  await using load = SteadyLoad.start({ ...LIGHT_LOAD, url: proxy.url });
  await disrupt(load, "push while segments are merged", () => systemClock.sleep(120_000));
  const report = await load.finish();
  say(describeLoad(report));

  await step("lose the index, and rebuild it", () => rebuildLostIndex(release));
  const { offenses } = await step("find every profile again", () => load.finish());
  assert.deepEqual(checkLoad({ ...report, offenses }), []);
  await step("helm test", () => release.test());
}

async function upgrade(release: Release): Promise<void> {
  const before = new Set((await release.namespace.pods()).map(({ uid }) => uid));
  await release.apply(imageValues(images.current));
  const kept = (await release.namespace.pods()).filter(({ uid }) => before.has(uid));
  assert.equal(kept.length, 0, "the upgrade must replace all pods; do the two images have the same name?");
}

async function disruptMicroservices(release: Release, load: SteadyLoad): Promise<void> {
  for (const component of COMPONENTS)
    await disrupt(load, `kill a ${component}`, () => killProcess(release, component));
  const restartCount = (await release.namespace.pods()).reduce((sum, pod) => sum + pod.restartCount, 0);
  assert.equal(restartCount, COMPONENTS.length, "only the killed processes may have restarted");
  for (const count of [5, 2]) {
    const values = { "pyroscope.components.segment-writer.replicaCount": count };
    await disrupt(load, `scale to ${count} writers`, () => release.apply(values));
  }
  await disrupt(load, "delete the leader's pod", () => deleteLeader(release, { withVolume: false }));
  await disrupt(load, "delete the leader's volume", () => deleteLeader(release, { withVolume: true }));
  for (const component of COMPONENTS)
    await disrupt(load, `evict a ${component}`, () => evictTwo(release, component));
}

async function passes(name: string): Promise<boolean> {
  const namespace = new Namespace();
  await step(`${name}, in the namespace ${namespace.name}`, () => namespace.create());
  let hasPassed = false;
  try {
    await startS3Server(namespace, images.tools);
    await SCENARIOS[name]!(new Release(namespace), images);
    hasPassed = true;
  } catch (error) {
    say(await namespace.kubectl("get", "pods").catch(String));
    say(await namespace.kubectl("logs", "--selector=app.kubernetes.io/name", "--prefix").catch(String));
    say(`FAILED ${name}: ${(error as Error).stack}`);
  }
  if (hasPassed || !options.keep) await step("delete the namespace", () => namespace.delete());
  return hasPassed;
}

function disrupt(load: SteadyLoad, name: string, action: () => Promise<unknown>): Promise<void> {
  return step(name, () => load.during(name, action));
}
