import { once } from "node:events";
import type { Socket } from "node:net";
import { PassThrough } from "node:stream";
import { describe, expect, it } from "@jest/globals";

import { answerOneByOne } from "./pipelined-requests.ts";

describe("answerOneByOne", () => {
  it("gives other work a turn while it parses a body of tiny chunks", async () => {
    const packet = Buffer.from("1\r\na\r\n".repeat(10_000));
    let parsedBytes = 0;
    const socket = new PassThrough().on("data", (bytes: Buffer) => (parsedBytes += bytes.length));
    answerOneByOne(socket as unknown as Socket);
    const parsedBeforeOthers = new Promise((resolve) => {
      setImmediate(() => resolve(parsedBytes));
    });

    for (let count = 0; count < 30; count++) socket.write(packet);
    await once(socket.end(), "end");

    expect(await parsedBeforeOthers).toBeLessThan(packet.length / 3);
    expect(parsedBytes).toBe(30 * packet.length);
  });
});
