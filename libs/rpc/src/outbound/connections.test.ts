import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";

import { expect, it } from "@jest/globals";

import { outboundPool } from "./connections.ts";

const CHUNKED = "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n";
const INTERIM = "HTTP/1.1 102 \r\n\r\n";

it.each([
  { name: "a few interim responses and tiny chunks", interims: 2, chunks: 3, want: "aaa" },
  { name: "many interim responses", interims: 100, chunks: 1, want: "interim responses" },
  { name: "many tiny chunks", interims: 0, chunks: 5000, want: "too many chunks" },
])("a response with $name ends in: $want", async ({ interims, chunks, want }) => {
  const response = `${INTERIM.repeat(interims)}${CHUNKED}${"1\r\na\r\n".repeat(chunks)}0\r\n\r\n`;
  await using server = createServer((socket) => {
    socket.on("error", () => undefined).once("data", () => socket.end(response));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const pool = outboundPool();
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const result = await pool
    .request({ origin, path: "/", method: "GET" })
    .then(({ body }) => body.text())
    .catch(String);
  await pool.destroy();
  expect(result).toContain(want);
});
