import { IncomingMessage } from "node:http";
import { Socket } from "node:net";

import { CanceledError, ResourceExhaustedError } from "@hearth/errors";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { BodyChunks, readBody } from "./read-body.ts";

function requestOf(...parts: readonly string[]): IncomingMessage {
  const request = new IncomingMessage(new Socket());
  for (const part of parts) request.push(part);
  return request;
}

function ended(request: IncomingMessage): IncomingMessage {
  request.push(null);
  return request;
}

describe("readBody", () => {
  it.each([
    { name: "an empty body", parts: [] },
    { name: "one part", parts: ["abc"] },
    { name: "several parts, up to the limit", parts: ["abc", "de"] },
  ])("reads $name", async ({ parts }) => {
    const body = await readBody(ended(requestOf(...parts)), 5);
    expect(Buffer.from(body).toString()).toBe(parts.join(""));
  });

  it("rejects a body that is too long, by its content-length or while reading", async () => {
    const withLength = requestOf();
    withLength.headers["content-length"] = "6";
    await expect(readBody(withLength, 5)).rejects.toBeInstanceOf(ResourceExhaustedError);
    await expect(readBody(requestOf("abc", "def"), 5)).rejects.toBeInstanceOf(ResourceExhaustedError);
  });

  it("does not allocate memory based on the content-length", async () => {
    const request = requestOf("abc");
    const statedBytes = 2 ** 29;
    request.headers["content-length"] = String(statedBytes);
    const before = process.memoryUsage().arrayBuffers;
    const body = readBody(request, statedBytes);
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(statedBytes / 2);
    request.destroy();
    await expect(body).rejects.toBeInstanceOf(CanceledError);
  });

  it.each([
    { name: "by the client", error: new Error("ECONNRESET") },
    { name: "by the server", error: undefined },
  ])("fails if the connection is closed $name", async ({ error }) => {
    const request = requestOf("abc");
    const body = readBody(request, 5);
    request.destroy(error);
    await expect(body).rejects.toBeInstanceOf(CanceledError);
    await expect(readBody(request, 5)).rejects.toBeInstanceOf(CanceledError);
  });
});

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
