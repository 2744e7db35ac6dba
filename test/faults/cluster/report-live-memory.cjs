// Preloaded into every thread of a server. On SIGUSR2, all threads collect their garbage, and the
// process prints how many bytes the objects and buffers of each still take.
const { setTimeout: sleep } = require("node:timers/promises");
const { getHeapStatistics, setFlagsFromString } = require("node:v8");
const { runInNewContext } = require("node:vm");
const { BroadcastChannel, isMainThread } = require("node:worker_threads");

/** Idle threads need a fraction of this time. One that is blocked is counted with its garbage. */
const COLLECTION_MS = 1_000;

let reportCount = 0;
const channel = new BroadcastChannel("collect garbage").unref();
channel.addEventListener("message", collect);

if (isMainThread) {
  const workers = new Set();
  process.on("worker", (worker) => workers.add(worker.once("exit", () => workers.delete(worker))));
  process.on("SIGUSR2", () => void report(workers));
}

async function report(workers) {
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- it is not a window
  channel.postMessage(null);
  await sleep(COLLECTION_MS);
  collect();
  const bytes = { main: bytesOf(getHeapStatistics()) };
  for (const worker of workers) bytes[worker.threadId] = bytesOf(await worker.getHeapStatistics());
  process.stderr.write(`memory report ${++reportCount}: ${JSON.stringify(bytes)}\n`);
}

function bytesOf(heap) {
  return heap.used_heap_size + heap.external_memory;
}

function collect() {
  setFlagsFromString("--expose-gc");
  const gc = runInNewContext("gc");
  gc();
  // V8 frees buffers in the background, and counts them until the next collection begins.
  gc();
}
