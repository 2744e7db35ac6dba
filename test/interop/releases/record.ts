import { systemClock } from "@hearth/runtime";

import { deploy, type Deployment } from "./deployment.ts";
import { Instance } from "./instance.ts";
import { Traffic } from "./load.ts";
import type { Run } from "./plan.ts";
import type { Recording, Upload, Usage } from "./recording.ts";
import type { Service } from "./service.ts";
import { startUploadProxy } from "./upload-proxy.ts";

const POD_COUNT = 2;
/** The SDKs upload every 10 seconds, but the one for Go often sends two intervals at once. */
const LONGEST_UPLOAD_MS = 20_000;
/** The uploads that arrive in this time cover at least three minutes. */
const RECORDED_MS = 180_000 + LONGEST_UPLOAD_MS;
/** Delays each instance's requests, so that it doesn't compete with its control for a core. */
const STAGGER_MS = 100;

/**
 * Runs fresh instances of a build under load, and returns their uploads from after the warm-up.
 *
 * A machine's speed changes from minute to minute, so a regression's size cannot be measured
 * against another run. Each of its instances therefore has a control: an unchanged instance that
 * gets the same requests at the same time, and whose uploads are discarded.
 */
export async function record(
  service: Service,
  run: Run,
  cacheDir: string,
  signal: AbortSignal,
): Promise<Recording> {
  const deployments = [await deploy(service, run, { cacheDir, folder: "app" }, signal)];
  if (run.kind === "regression")
    deployments.push(await deploy(service, { addedLines: 0 }, { cacheDir, folder: "control" }, signal));
  await using cleanup = new AsyncDisposableStack();
  const pods = await allOrFirstError(
    deployments.flatMap((deployment) =>
      Array.from({ length: POD_COUNT }, (_, index) =>
        startPod(deployment, { service, run, index, cleanup }, signal),
      ),
    ),
  );
  // The first upload that is kept reaches back into this time, but not into the warm-up.
  await allOrFirstError(
    pods.map(({ traffic, instance }) => traffic.send(instance, LONGEST_UPLOAD_MS, signal)),
  );
  const startMs = systemClock.nowMs();
  const usage = await allOrFirstError(pods.map((pod, index) => measure(pod, index * STAGGER_MS, signal)));
  const uploads = pods
    .slice(0, POD_COUNT)
    .flatMap((pod) => pod.uploads.filter(({ arrivalMs }) => arrivalMs >= startMs));
  if (uploads.length === 0) throw new Error(`${service.name} sent no profiles`);
  return {
    startMs,
    durationMs: RECORDED_MS,
    uploads,
    usage: usage.slice(0, POD_COUNT),
    controlUsage: usage.slice(POD_COUNT),
  };
}

interface Pod {
  readonly instance: Instance;
  readonly traffic: Traffic;
  readonly uploads: readonly Upload[];
}

async function startPod(
  deployment: Deployment,
  {
    service,
    run,
    index,
    cleanup,
  }: { service: Service; run: Run; index: number; cleanup: AsyncDisposableStack },
  signal: AbortSignal,
): Promise<Pod> {
  const pod = `${service.name}-${run.seed.toString(36)}-${index}`;
  const proxy = cleanup.use(await startUploadProxy(pod));
  const instance = cleanup.use(await Instance.start(deployment, { pod, profilesUrl: proxy.url }, signal));
  const traffic = new Traffic(service, run, index);
  await traffic.warmUp(instance, signal);
  return { instance, traffic, uploads: proxy.uploads };
}

async function measure({ instance, traffic }: Pod, delayMs: number, signal: AbortSignal): Promise<Usage> {
  await systemClock.sleep(delayMs, signal);
  const before = instance.usage();
  await traffic.send(instance, RECORDED_MS, signal);
  const after = instance.usage();
  return { cpuMs: after.cpuMs - before.cpuMs, requestCount: after.requestCount - before.requestCount };
}

/** Unlike `Promise.all`, this lets every task end first, so that none starts a process later. */
export async function allOrFirstError<T>(tasks: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(tasks);
  return Promise.all(tasks);
}
