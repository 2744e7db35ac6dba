import { Socket } from "node:net";
import { setImmediate as nextIteration } from "node:timers/promises";

import { expect, it } from "@jest/globals";

import { type Protocol, sniffProtocol } from "./http2-preface.ts";

it.each([
  { waiting: "GET / HTTP/1.1\r\n", want: "http1" },
  { waiting: "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", want: "http2" },
  { waiting: "PRI * HT", want: undefined },
])("reads what has arrived during a pause before it times out: $want", async ({ waiting, want }) => {
  const socket = new Socket();
  const settled: (Protocol | undefined)[] = [];
  sniffProtocol(socket, 0, (protocol) => settled.push(protocol));
  socket.emit("timeout");
  socket.push(waiting);
  await nextIteration();
  expect([settled, socket.destroyed]).toEqual([[want], want === undefined]);
});
