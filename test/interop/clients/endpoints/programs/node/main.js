// Handles two overlapping requests, which compute and wait in several ways for a second each.
import { createHook, executionAsyncResource } from "node:async_hooks";
import { execSync } from "node:child_process";
import { once } from "node:events";
import { createServer, request as httpRequest } from "node:http";
import { setTimeout } from "node:timers/promises";

import Pyroscope from "@pyroscope/nodejs";

Pyroscope.init({
  appName: process.env.SERVICE,
  serverAddress: process.env.SERVER_URL,
  basicAuthUser: process.env.PYROSCOPE_BASIC_AUTH_USER,
  basicAuthPassword: process.env.PYROSCOPE_BASIC_AUTH_PASSWORD,
  wall: { collectCpuTime: true },
  // The SDK crashes if an upload falls due while it stops, which happens on a busy machine.
  flushIntervalMs: 600_000,
});
Pyroscope.start();

const labels = Symbol("labels");
const hook = createHook({
  init: (id, type, trigger, resource) => (resource[labels] = Pyroscope.getLabels()),
  before: () => Pyroscope.setLabels(executionAsyncResource()[labels] ?? {}),
  after: () => Pyroscope.setLabels({}),
}).enable();
if (process.argv[2] !== "hook") hook.disable();

const server = createServer((request, response) => {
  const route = request.url;
  const next = () => {
    // The body arrives later, as an event of the connection.
    request.on("data", onBody).on("end", () => response.end());
    return handleRequest().then(() => response.flushHeaders());
  };
  Pyroscope.wrapWithLabels({ endpoint: route }, next);
}).listen(0);
await Promise.all([call("/export"), call("/search")]);
server.close();
hook.disable();
await Pyroscope.stop();

async function call(path) {
  const request = httpRequest({ port: server.address().port, path, method: "POST", agent: false });
  request.flushHeaders();
  const [response] = await once(request, "response");
  request.end("body");
  await once(response.resume(), "end");
}

function onBody() {
  burn();
}

async function handleRequest() {
  beforeAwait();
  block();
  await sleep();
  afterAwait();
}

function beforeAwait() {
  burn();
}

function afterAwait() {
  burn();
}

function burn() {
  const start = process.cpuUsage();
  for (let usedMicros = 0; usedMicros < 1e6;) {
    const { user, system } = process.cpuUsage(start);
    usedMicros = user + system;
  }
}

function block() {
  execSync("sleep 1");
}

async function sleep() {
  await setTimeout(1000);
}
