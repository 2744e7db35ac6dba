import { systemClock } from "@hearth/runtime";
import { goCpuProfile } from "@hearth/testing";

import { percentile } from "../../support/statistics.ts";

const SERVICES = 16;
/**
 * The number of distinct programs that the benchmark simulates. Each program has its own symbols.
 */
const PROGRAMS = 64;
const SAMPLES = 120;

/**
 * Generates the profile for one push. Each profile gets a new timestamp, so that it is not dropped
 * as a duplicate when profiles are merged.
 */
function bodyOf(number: number): Uint8Array {
  const timeNanos = systemClock.nowNanos() + BigInt(number % 1_000_000);
  return goCpuProfile({ samples: SAMPLES, seed: number % PROGRAMS, timeNanos });
}

/** Uncompressed size of one pushed profile. */
export const profileBytes = bodyOf(0).length;

/**
 * Pushes a profile and waits for the response.
 *
 * @throws if the server does not acknowledge the push.
 */
export async function push(url: string, number: number): Promise<void> {
  const from = Math.floor(systemClock.nowMs() / 1_000);
  const labels = `service-${number % SERVICES}{pod=pod-${number % (3 * SERVICES)}}`;
  const path = `/ingest?name=${encodeURIComponent(labels)}&format=pprof&from=${from}&until=${from + 15}`;
  const response = await fetch(url + path, {
    method: "POST",
    headers: { "content-type": "application/octet-stream" },
    body: bodyOf(number),
  });
  const text = await response.text();
  if (response.status !== 200) throw new Error(`push failed: status=${response.status} body=${text}`);
}

export interface SteadyResult {
  /** Number of acknowledged pushes. */
  readonly pushes: number;
  readonly failures: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

/**
 * Pushes `perSecond` profiles per second until the `until` promise resolves. Each push starts on
 * schedule, even if earlier pushes are still in flight, and its latency is measured from the
 * scheduled time.
 */
export async function pushSteadily(
  url: string,
  perSecond: number,
  until: Promise<unknown>,
): Promise<SteadyResult> {
  const state = { isOver: false };
  void until.finally(() => {
    state.isOver = true;
  });
  const latencies: number[] = [];
  let failures = 0;
  const inFlight = new Set<Promise<void>>();
  const startMs = performance.now();
  for (let number = 0; !state.isOver; number++) {
    const dueMs = startMs + (number * 1_000) / perSecond;
    await sleep(dueMs - performance.now());
    const pushed = push(url, number).then(
      () => void latencies.push(performance.now() - dueMs),
      () => void failures++,
    );
    inFlight.add(pushed);
    void pushed.finally(() => inFlight.delete(pushed));
  }
  await Promise.all(inFlight);
  await until;
  const at = (share: number): number => percentile(latencies, share);
  return { pushes: latencies.length, failures, p50Ms: at(0.5), p99Ms: at(0.99), maxMs: at(1) };
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, Math.max(0, ms)));
}
