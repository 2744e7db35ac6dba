import { WireWriter } from "@hearth/columns/protobuf";
import { systemClock, type Clock } from "@hearth/runtime";

import type { LabeledProfile, ScheduledProfile } from "./shop/shop.ts";

/** Lifts a server's age and rate limits, so that it accepts hours of old profiles in seconds. */
export const BACKFILL_FLAGS = ["-validation.reject-older-than=0", "-distributor.ingestion-rate-limit-mb=0"];

const PROFILES_PER_PUSH = 200;
/** A push waits until its segment is flushed. Concurrent pushes keep the server busy meanwhile. */
const CONCURRENT_PUSHES = 5;
/** With the delays below, a push is retried for about ten minutes. */
const MAX_ATTEMPTS = 64;
const FIRST_RETRY_DELAY_MS = 500;
const MAX_RETRY_DELAY_MS = 10_000;

export interface PushOptions {
  readonly tenant?: string;
  readonly signal?: AbortSignal;
  readonly clock?: Pick<Clock, "sleep">;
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
  { tenant, signal, clock = systemClock }: PushOptions,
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
    const { status, text } = await send(`${url}/push.v1.PusherService/Push`, request);
    if (status === expectedStatus) return;
    // A push may time out on a busy machine. Retrying is safe, because the server counts a
    // duplicate profile only once.
    if (![429, 503].includes(status) || attempt === MAX_ATTEMPTS)
      throw new Error(`a push returned status ${status}, expected ${expectedStatus}: ${text}`);
    await clock.sleep(Math.min(FIRST_RETRY_DELAY_MS * 2 ** (attempt - 1), MAX_RETRY_DELAY_MS), signal);
  }
}

/** A broken connection is reported as a 503, since a slow server may close one that is in use. */
async function send(url: string, request: RequestInit): Promise<{ status: number; text: string }> {
  try {
    const response = await fetch(url, request);
    return { status: response.status, text: await response.text() };
  } catch (error) {
    const code = (error as { cause?: { code?: string } }).cause?.code;
    // If the connection is refused, the server has ended, and waiting cannot help.
    if (code === undefined || code === "ECONNREFUSED") throw error;
    return { status: 503, text: `the connection failed: ${code}` };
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
    // An ID makes retries safe. One is enough, because the profiles differ in labels or time.
    out.bytes(2, Buffer.from("demo"));
    out.end(sample);
    out.end(series);
  }
  return out.finish();
}
