import { IncomingMessage } from "node:http";
import { Socket } from "node:net";

import { describe, expect, it } from "@jest/globals";
import { CanceledError, ResourceExhaustedError } from "@hearth/errors";

import { readBody } from "./read-body.ts";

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
