import { seededRandom } from "@hearth/runtime";
import { ManualClock } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { type BucketClient, RequestError } from "./bucket-client.ts";
import { RetryingBucket } from "./retrying-bucket.ts";

const { signal } = new AbortController();
const repeat = <T>(count: number, value: T): T[] => Array.from({ length: count }, () => value);

/** Returns a function that reads from a bucket at once, and counts the requests that it takes. */
function bucketOf(hedgeReadsAfterMs = 500) {
  const clock = new ManualClock();
  let planned: (number | "fail")[] = [];
  let requestCount = 0;
  const get: BucketClient["get"] = async (_key, _range, stop) => {
    requestCount++;
    const latencyMs = planned.shift() ?? 1;
    if (latencyMs === "fail") throw new RequestError("transient", "SlowDown");
    await clock.sleep(latencyMs, stop);
    return new Uint8Array(1);
  };
  const settings = { prefix: "", requestTimeoutMs: 10_000, maxRetries: 3, hedgeReadsAfterMs };
  const bucket = new RetryingBucket({ get } as BucketClient, settings, { clock, random: seededRandom(1) });
  return async (firstAttempts: (number | "fail")[], waitMs = 5_000): Promise<number> => {
    [planned, requestCount] = [[...firstAttempts], 0];
    const reads = Promise.all(
      firstAttempts.map(() => bucket.getRange("k", { offset: 0, length: 1 }, signal)),
    );
    await clock.advance(waitMs);
    await reads;
    return requestCount;
  };
}

describe("a read is sent a second time", () => {
  it.each([
    { name: "after the configured time at first", recent: [], afterMs: 500 },
    { name: "after the 95th percentile", recent: [400, ...repeat(6, 150), ...repeat(57, 30)], afterMs: 150 },
    { name: "not before twice the median", recent: repeat(64, 400), afterMs: 800 },
    { name: "not before 20 ms", recent: repeat(64, 1), afterMs: 20 },
    {
      name: "sooner once the bucket is fast again",
      recent: [...repeat(64, 400), ...repeat(256, 30)],
      afterMs: 60,
    },
  ])("$name", async ({ recent, afterMs }) => {
    const read = bucketOf();
    for (const latencyMs of recent) await read([latencyMs]);
    expect([await read([afterMs - 1]), await read([afterMs + 1])]).toEqual([1, 2]);
  });

  it("never if the setting is 0", async () => {
    const read = bucketOf(0);
    await read(repeat(64, 30));
    expect(await read([4_000])).toBe(1);
  });

  it("only with half of the retry budget, so that failures are still retried", async () => {
    const read = bucketOf();
    expect(await read(repeat(200, 600), 600)).toBe(250);
    expect(await read(repeat(50, "fail"))).toBe(100);
  });
});
