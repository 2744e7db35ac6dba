import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { BodyChunks } from "./body-chunks.ts";

describe("BodyChunks", () => {
  it.each([-1_500_000, 0, 7])("joins a large body whose announced size is off by %i", async (errorBytes) => {
    const sent = [3e6, 10, 2e6, 20, 1e6, 30, 1e6].map((size, index) => Buffer.alloc(size, index + 1));
    const whole = Buffer.concat(sent);
    const chunks = new BodyChunks(whole.length + errorBytes);
    for (const chunk of sent) chunks.add(chunk);
    expect(whole.equals(await chunks.join())).toBe(true);
  });

  it("joins chunks of any size in order", async () => {
    const size = fc.oneof(fc.nat(3), fc.integer({ min: 1000, max: 1050 }), fc.nat(20_000));
    await fc.assert(
      fc.asyncProperty(fc.array(size, { maxLength: 60 }), async (sizes) => {
        const sent = sizes.map((length, index) => new Uint8Array(length).fill(index));
        const chunks = new BodyChunks();
        for (const chunk of sent) chunks.add(chunk);
        expect(Buffer.compare(await chunks.join(), Buffer.concat(sent))).toBe(0);
        expect(chunks.sizeBytes).toBe(Buffer.concat(sent).length);
      }),
    );
  });

  it("combines many small chunks", async () => {
    const chunks = new BodyChunks();
    const slab = new Uint8Array(64 * 1024);
    for (let i = 0; i < slab.length; i++) chunks.add(slab.subarray(i, i + 1));
    const whole = await chunks.join();
    expect(whole.buffer).not.toBe(slab.buffer);
    expect(whole.length).toBe(slab.length);
  });
});
