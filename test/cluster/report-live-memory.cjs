// Preloaded into every thread of a server. On SIGUSR2, all threads collect their garbage, and the
// process prints how many bytes their objects and buffers still take.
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
  const ownHeap = getHeapStatistics();
  const heaps = await Promise.all(Array.from(workers, (worker) => worker.getHeapStatistics()));
  const bytes = [ownHeap, ...heaps].reduce(
    (sum, heap) => sum + heap.used_heap_size + heap.external_memory,
    0,
  );
  process.stderr.write(`memory report ${++reportCount}: ${bytes} live bytes\n`);
}

function collect() {
  setFlagsFromString("--expose-gc");
  const gc = runInNewContext("gc");
  gc();
  // V8 frees buffers in the background, and counts them until the next collection begins.
  gc();
}
