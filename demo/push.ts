import { WireWriter } from "@hearth/protobuf-wire";
import { systemClock } from "@hearth/runtime";

import type { LabeledProfile, ScheduledProfile } from "./shop/shop.ts";

/** Lifts a server's age and rate limits, so that it accepts hours of old profiles in seconds. */
export const BACKFILL_FLAGS = ["-validation.reject-older-than=0", "-distributor.ingestion-rate-limit-mb=0"];

const PROFILES_PER_PUSH = 200;
/** A push waits until its segment is flushed. Concurrent pushes keep the server busy meanwhile. */
const CONCURRENT_PUSHES = 5;
const MAX_ATTEMPTS = 10;
const RETRY_DELAY_MS = 500;

export interface PushOptions {
  readonly tenant?: string;
  readonly signal?: AbortSignal;
  readonly onProgress?: (storedCount: number) => void;
}

/** Generates the profiles and pushes them to the server at `url`, many per request. */
export async function pushProfiles(
  url: string,
  profiles: readonly ScheduledProfile[],
  options: PushOptions = {},
): Promise<void> {
  const waiting = [...profiles];
  let storedCount = 0;
  const pushUntilDone = async (): Promise<void> => {
    while (waiting.length > 0) {
      const generated = waiting.splice(0, PROFILES_PER_PUSH).map((profile) => profile.generate());
      await push(url, generated, 200, options);
      storedCount += generated.length;
      options.onProgress?.(storedCount);
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT_PUSHES }, pushUntilDone));
}

/** Pushes three faulty variants of a profile, so that the Server view has rejections to explain. */
export async function pushFaultyProfiles(
  url: string,
  { labels, pprof }: LabeledProfile,
  options: PushOptions = {},
): Promise<void> {
  const featureFlags = Object.fromEntries(
    Array.from({ length: 30 }, (_, index) => [`feature_${index}`, "on"]),
  );
  const variants = [
    { labels: { ...labels, ...featureFlags }, pprof },
    { labels: { ...labels, statement: `SELECT * FROM entries WHERE id IN (${"?, ".repeat(700)}?)` }, pprof },
    { labels, pprof: Buffer.from("<html><body>502 Bad Gateway</body></html>") },
  ];
  for (const variant of variants) await push(url, [variant], 400, options);
}

async function push(
  url: string,
  profiles: readonly LabeledProfile[],
  expectedStatus: number,
  { tenant, signal }: PushOptions,
): Promise<void> {
  const request = {
    method: "POST",
    headers: {
      "content-type": "application/proto",
      "user-agent": "hearth-demo",
      ...(tenant !== undefined && { "x-scope-orgid": tenant }),
    },
    body: encodePushRequest(profiles),
    signal: signal ?? null,
  };
  for (let attempt = 1; ; attempt++) {
    const response = await fetch(`${url}/push.v1.PusherService/Push`, request);
    const text = await response.text();
    if (response.status === expectedStatus) return;
    // A push may time out on a busy machine. Retrying is safe, because the server counts a
    // duplicate profile only once.
    if (![429, 503].includes(response.status) || attempt === MAX_ATTEMPTS)
      throw new Error(`a push returned status ${response.status}, expected ${expectedStatus}: ${text}`);
    await systemClock.sleep(RETRY_DELAY_MS, signal);
  }
}

/** Encodes a `push.v1.PushRequest`. */
function encodePushRequest(profiles: readonly LabeledProfile[]): Uint8Array<ArrayBuffer> {
  const out = new WireWriter();
  for (const { labels, pprof } of profiles) {
    const series = out.begin(1);
    for (const [name, value] of Object.entries(labels)) {
      const label = out.begin(1);
      out.bytes(1, Buffer.from(name));
      out.bytes(2, Buffer.from(value));
      out.end(label);
    }
    const sample = out.begin(2);
    out.bytes(1, pprof);
    out.end(sample);
    out.end(series);
  }
  return out.finish();
}
