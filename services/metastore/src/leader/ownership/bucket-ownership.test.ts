import { expect, it } from "@jest/globals";
import { METASTORE_OWNER_KEY } from "@hearth/object-store";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { seededRandom } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { ManualClock } from "@hearth/testing";

import { metastoreMetrics } from "../../metrics/metrics.ts";
import type { MetastoreState } from "../../state/metastore-state.ts";
import { BucketOwnership } from "./bucket-ownership.ts";
import { encodeBucketOwner } from "./owner-record.ts";

const ownerId = "a".repeat(32);
const notCalled = (): Promise<never> => Promise.reject(new Error("not called"));

it.each([
  { name: "the leader", isLeader: true, isCalled: false, want: 40 },
  { name: "a follower that serves calls", isLeader: false, isCalled: true, want: 40 },
  { name: "an idle follower", isLeader: false, isCalled: false, want: 2 },
])("$name reads the owner record $want times in two minutes", async ({ isLeader, isCalled, want }) => {
  const clock = new ManualClock();
  const stop = new AbortController();
  const objectStore = new MemoryObjectStore({ clock });
  const record = encodeBucketOwner({ ownerId, since: "2027-01-01T00:00:00.000Z", host: "a" });
  await objectStore.put(METASTORE_OWNER_KEY, record, {}, stop.signal);
  const ownership = new BucketOwnership(
    {
      objectStore,
      proposer: { proposeClaim: notCalled },
      reader: { read: notCalled },
      state: () => ({ ownerClaim: { ownerId, takesOver: false } }) as MetastoreState,
      isLeader: () => isLeader,
      expectLeader: () => {},
      clock,
      random: seededRandom(1),
      metrics: metastoreMetrics(new MetricRegistry()),
      logger: noopLogger,
    },
    { takeoverWaitMs: 0 },
  );
  expect(await ownership.confirm(stop.signal)).toBe(true);
  const get = objectStore.get.bind(objectStore);
  let readCount = 0;
  objectStore.get = (...args) => (readCount++, get(...args));
  const watching = ownership.watchUntil(stop.signal).catch(() => {});
  for (let second = 0; second < 120; second++) {
    if (isCalled) await ownership.expect(stop.signal);
    await clock.advance(1000);
  }
  stop.abort();
  await watching;
  expect(readCount).toBe(want);
});
