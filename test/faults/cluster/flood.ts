import { Agent, request } from "node:http";
import { gzipSync } from "node:zlib";

import { create, toBinary } from "@bufbuild/protobuf";
import { PushRequestSchema } from "@hearth/proto/push/v1";
import { systemClock } from "@hearth/runtime";
import { goCpuProfile } from "@hearth/testing";

export interface FloodOptions {
  /** The URLs of the distributors. Pushes are sent to them round-robin. */
  readonly urls: readonly string[];
  readonly durationMs: number;
  /**
   * The number of concurrent agents. Each agent waits for a response before sending its next push.
   */
  readonly agentCount: number;
  /** The maximum number of pushes per second across all agents. Unlimited by default. */
  readonly perSecond?: number;
}

const SERVICES = 16;
/** A profile's timestamp decides its shard. Like an agent's, it must keep up with the clock. */
const MAX_BODY_AGE_MS = 5000;
const bodies = new Map<number, { readonly createdMs: number; readonly bytes: Uint8Array }>();
let pushCount = 0;

/**
 * Floods the distributors with 110 KB profiles, keeping client-side overhead as low as possible.
 * Failed pushes are not retried.
 *
 * @returns the number of responses for each HTTP status. Pushes that got no response are counted
 *   under status 0.
 */
export async function flood({
  urls,
  durationMs,
  agentCount,
  perSecond = Infinity,
}: FloodOptions): Promise<Map<number, number>> {
  const agent = new Agent({ keepAlive: true, maxFreeSockets: agentCount });
  const statuses = new Map<number, number>();
  const startMs = systemClock.monotonicMs();
  let turn = 0;
  const runAgent = async (): Promise<void> => {
    for (;;) {
      const elapsedMs = systemClock.monotonicMs() - startMs;
      const dueMs = Math.max(elapsedMs, (1000 * turn++) / perSecond);
      if (dueMs >= durationMs) return;
      await systemClock.sleep(dueMs - elapsedMs);
      const status = await push(urls[pushCount % urls.length]!, pushCount++, agent);
      statuses.set(status, (statuses.get(status) ?? 0) + 1);
    }
  };
  await Promise.all(Array.from({ length: agentCount }, runAgent));
  agent.destroy();
  return statuses;
}

function bodyOf(seed: number): Uint8Array {
  const createdMs = systemClock.monotonicMs();
  const known = bodies.get(seed);
  if (known && createdMs - known.createdMs < MAX_BODY_AGE_MS) return known.bytes;
  const bytes = gzipSync(goCpuProfile({ samples: 540, seed, timeNanos: systemClock.nowNanos() }));
  bodies.set(seed, { createdMs, bytes });
  return bytes;
}

function push(url: string, number: number, agent: Agent): Promise<number> {
  const labels = [
    { name: "__name__", value: "process_cpu" },
    { name: "service_name", value: `service-${number % SERVICES}` },
    { name: "pod", value: `pod-${number % 47}` },
  ];
  const samples = [{ rawProfile: bodyOf(number % SERVICES), ID: String(number) }];
  const headers = { "content-type": "application/proto", "x-scope-orgid": "flood" };
  return new Promise((resolve) => {
    request(`${url}/push.v1.PusherService/Push`, { method: "POST", headers, agent })
      .on("response", (response) => resolve(response.resume().statusCode ?? 0))
      .on("error", () => resolve(0))
      .end(toBinary(PushRequestSchema, create(PushRequestSchema, { series: [{ labels, samples }] })));
  });
}
