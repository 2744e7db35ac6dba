// Records the incidents, all at the same time. See README.md for the command.
import { resolve } from "node:path";

import { seededRandom, systemClock } from "@hearth/runtime";

import { install } from "../clients/installation.ts";
import { runCommands } from "../clients/shell.ts";
import { print } from "../../faults/cluster/print.ts";
import { Instance } from "../releases/instance.ts";
import { Traffic } from "../releases/load.ts";
import { allOrFirstError } from "../releases/record.ts";
import { startUploadProxy, type UploadProxy } from "../releases/upload-proxy.ts";
import { INCIDENTS, RECORDED_MS, type Incident } from "./incidents.ts";
import { writeRecording, type Reading } from "./recording.ts";
import { SCENARIOS, type Scenario } from "./scenarios.ts";
import { scrape } from "./scrape.ts";

/** Every incident starts and ends on a multiple of this. */
const READING_INTERVAL_MS = 30_000;
/** Node.js uploads once a minute, and its first upload must not reach back into the warm-up. */
const LEAD_MS = 60_000;

interface Pod {
  readonly name: string;
  readonly scenario: Scenario;
  readonly dir: string;
  readonly instance: Instance;
  readonly proxy: UploadProxy;
  readonly traffic: Traffic;
  /** How long the trigger has waited for this instance so far. */
  waitedMs: number;
}

async function startPods(scenario: Scenario, dir: string): Promise<Pod[]> {
  const deployment = { service: scenario, dir, installedDir: dir };
  return allOrFirstError(
    Array.from({ length: scenario.podCount }, async (_, index) => {
      const name = `${scenario.name}-${index + 1}`;
      const proxy = cleanup.use(await startUploadProxy(name));
      const instance = cleanup.use(
        await Instance.start(deployment, { pod: name, profilesUrl: proxy.url }, signal),
      );
      const traffic = new Traffic(scenario, { seed: 10 * SCENARIOS.indexOf(scenario), loadFactor: 1 }, index);
      await traffic.warmUp(instance, signal);
      return { name, scenario, dir, instance, proxy, traffic, waitedMs: 0 };
    }),
  );
}

async function record(incident: Incident, pods: readonly Pod[], startMs: number): Promise<void> {
  const results = await Promise.all(
    pods.map((pod) =>
      Promise.all([
        takeReadings(pod, startMs),
        pod.traffic.send(pod.instance, LEAD_MS + RECORDED_MS, signal),
        provoke(pod, incident, startMs),
        scrapeUntil(pod, startMs + RECORDED_MS),
      ]),
    ),
  );
  const uploads = pods
    .flatMap(({ proxy }) => proxy.uploads)
    .filter(({ arrivalMs }) => arrivalMs >= startMs && arrivalMs <= startMs + RECORDED_MS);
  await writeRecording(incident.service, { startMs, uploads, readings: results.flatMap(([own]) => own) });
  print(`${incident.service}: recorded ${uploads.length} uploads`);
}

async function provoke(pod: Pod, incident: Incident, startMs: number): Promise<void> {
  const { trigger } = pod.scenario;
  if (trigger === undefined || (incident.labels.pod ?? pod.name) !== pod.name) return;
  const random = seededRandom(0);
  await sleepUntil(startMs + incident.startMs);
  while (systemClock.nowMs() < startMs + incident.endMs) {
    const sentMs = systemClock.monotonicMs();
    await pod.instance.send(trigger.request(random));
    const tookMs = systemClock.monotonicMs() - sentMs;
    pod.waitedMs += Math.round(tookMs);
    await systemClock.sleep(trigger.pauseMs(tookMs), signal);
  }
}

async function scrapeUntil({ name, scenario, instance, proxy }: Pod, endMs: number): Promise<void> {
  // Heap profiles are large, so only a leak gets them.
  const withHeap = scenario.heapCommand !== undefined;
  while (scenario.isScraped && systemClock.nowMs() < endMs)
    await scrape({ pod: name, port: instance.port, profilesUrl: proxy.url, withHeap }, signal);
}

async function takeReadings(pod: Pod, startMs: number): Promise<Reading[]> {
  const { name, dir, instance, scenario } = pod;
  const shell = { dir, timeoutMs: READING_INTERVAL_MS, env: { POD: name, PORT: String(instance.port) } };
  const readings: Reading[] = [];
  for (let atMs = 0; atMs <= RECORDED_MS; atMs += READING_INTERVAL_MS) {
    await sleepUntil(startMs + atMs);
    readings.push({
      pod: name,
      atMs,
      cpuMs: instance.usage().cpuMs,
      waitedMs: pod.waitedMs,
      heapBytes: scenario.heapCommand ? Number(await runCommands([scenario.heapCommand], shell, signal)) : 0,
    });
  }
  return readings;
}

function sleepUntil(unixMs: number): Promise<void> {
  return systemClock.sleep(Math.max(0, unixMs - systemClock.nowMs()), signal);
}

const [cacheDir, ...names] = process.argv.slice(2);
if (cacheDir === undefined || cacheDir.startsWith("-")) {
  print("Usage: npx node test/interop/incidents/record.ts INSTALL_DIR [SERVICE...]");
  process.exit(cacheDir === "--help" ? 0 : 2);
}
const interruption = new AbortController();
const { signal } = interruption;
for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => interruption.abort());
await using cleanup = new AsyncDisposableStack();

const started = new Map<Incident, Pod[]>();
for (const incident of INCIDENTS.filter(({ service }) => names.length === 0 || names.includes(service))) {
  print(`${incident.service}: starting`);
  const scenario = SCENARIOS.find(({ name }) => name === incident.service)!;
  started.set(
    incident,
    await startPods(scenario, await install(scenario.installation, resolve(cacheDir), signal)),
  );
}
const recordingStartMs = systemClock.nowMs() + LEAD_MS;
await allOrFirstError([...started].map(([incident, pods]) => record(incident, pods, recordingStartMs)));
