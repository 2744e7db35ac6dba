/** Starts to read a file many times, and then hangs before it has seen any result. */
import { parentPort, workerData } from "node:worker_threads";
import { openBucketHandle } from "../src/index.ts";

const bucket = openBucketHandle({ dir: workerData as string });
const { signal } = new AbortController();
void Promise.all(Array.from({ length: 8 }, () => bucket.get("object", signal)));
parentPort!.postMessage("reading", []);
Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
