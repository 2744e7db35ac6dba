import { setTimeout } from "node:timers/promises";
import { getHeapStatistics } from "node:v8";

import Pyroscope from "@pyroscope/nodejs";

const TICK_MS = 500;
const OBJECT_BYTES = 256;
const HEADER_BYTES = 16;

const options = JSON.parse(process.env.OPTIONS ?? "{}");
Pyroscope.init({
  appName: process.env.SERVICE,
  serverAddress: process.env.SERVER_URL,
  basicAuthUser: process.env.PYROSCOPE_BASIC_AUTH_USER,
  basicAuthPassword: process.env.PYROSCOPE_BASIC_AUTH_PASSWORD,
  ...options,
  wall: { collectCpuTime: true, ...options.wall },
  // The held objects are sampled only once, so the default could be off for the whole run.
  heap: { samplingIntervalBytes: 65_536, ...options.heap },
});
Pyroscope.startHeapProfiling();

// A flat string is a single object on V8's heap, unlike an array or a buffer.
const bytes = Buffer.alloc(OBJECT_BYTES - HEADER_BYTES, "x");
const held = Array.from({ length: 2 ** 20 }, () => bytes.toString("latin1"));
// A profile lasts a minute, so the time for the setup would be spread into the steps that we check.
Pyroscope.startWallProfiling();
let busyNanos = 0;
const endMs = performance.now() + 1000 * process.env.RUN_SECONDS;
for (let nextMs = performance.now(); performance.now() < endMs; nextMs += TICK_MS) {
  await setTimeout(Math.max(0, nextMs - performance.now()));
  const startMs = performance.now();
  burn();
  busyNanos += (performance.now() - startMs) * 1e6;
  const reading = {
    pid: process.pid,
    unixMs: Date.now(),
    cpuNanos: cpuNanos(),
    wallNanos: performance.now() * 1e6,
    busyNanos,
    heldObjects: held.length,
    heldBytes: getHeapStatistics().used_heap_size,
  };
  process.stdout.write(`${JSON.stringify(reading)}\n`);
}
await Pyroscope.stop();

function burn() {
  const endNanos = cpuNanos() + (TICK_MS / 10) * 1e6;
  let state = 1;
  while (cpuNanos() < endNanos) for (let i = 0; i < 500_000; i++) state = (state * 31) % 1_000_003;
  return state;
}

function cpuNanos() {
  const { user, system } = process.cpuUsage();
  return (user + system) * 1000;
}
