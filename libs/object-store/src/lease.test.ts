import { ManualClock } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { Lease, listObjects } from "./index.ts";
import { MemoryObjectStore } from "../test/support/index.ts";

const { signal } = new AbortController();

function setUp() {
  const clock = new ManualClock();
  const bucket = new MemoryObjectStore({ clock });
  const read = async () => new Lease(bucket, "work/a-", await listObjects(bucket, "work/", signal));
  const isHeld = async () => (await read()).isRenewedAfter(clock.nowMs() - 1000);
  return { clock, bucket, read, isHeld };
}

describe("a lease", () => {
  it("goes to one of the processes that saw the same listing, however often it has expired", async () => {
    const { clock, read, isHeld } = setUp();
    for (let count = 0; count < 12; count++) {
      expect(await isHeld()).toBe(false);
      const rivals = await Promise.all([read(), read(), read()]);
      expect(rivals[0].holders).toHaveLength(count);
      expect((await Promise.all(rivals.map((lease) => lease.take(signal)))).filter(Boolean)).toHaveLength(1);
      expect(await isHeld()).toBe(true);
      await clock.advance(1000);
    }
  });

  it("lasts while it is renewed, and leaves no holder when it is released", async () => {
    const { clock, read, isHeld } = setUp();
    const lease = await read();
    await lease.take(signal);
    await clock.advance(999);
    await lease.renew(signal);
    await clock.advance(999);
    expect(await isHeld()).toBe(true);
    await lease.release(signal);
    expect((await read()).holders).toEqual([]);
  });

  it("can be neither extended nor released by a holder that was replaced", async () => {
    const { clock, read, isHeld } = setUp();
    const replaced = await read();
    await replaced.take(signal);
    await (await read()).take(signal);
    await replaced.release(signal);
    expect(await isHeld()).toBe(true);
    await clock.advance(1000);
    await replaced.renew(signal);
    expect(await isHeld()).toBe(false);
  });

  it.each([
    { names: ["a-0"], holderCount: 1 },
    { names: ["a-1"], holderCount: 1 },
    { names: ["a-1", "a-3"], holderCount: 2 },
    { names: ["a-000000000007.json", "b-1"], holderCount: 0 },
  ])("finds $holderCount holders among $names, and can be taken", async ({ names, holderCount }) => {
    const { bucket, read } = setUp();
    for (const name of names) await bucket.put(`work/${name}`, new Uint8Array(0), {}, signal);
    const lease = await read();
    expect(lease.holders).toHaveLength(holderCount);
    expect(await lease.take(signal)).toBe(true);
  });
});
