import { parentPort } from "node:worker_threads";
import { invariant } from "@hearth/errors";

import { decodeFailure, encodeFailure, type Failure } from "./failure.ts";
import { SMALL_TASK_BYTES } from "./memory/memory-pool.ts";
import { noteGarbage, startWorkerCollections } from "./memory/process-memory.ts";
import { measureOwnMemory, shareMeter } from "./memory/thread-memory.ts";
import { protectZlib, reportProgress, shareProgress } from "./progress.ts";
import { Transferring } from "./worker-task.ts";

/** A message from a `Thread` to `serveCalls`. */
export type ToThread<Input> =
  | { readonly type: "start"; readonly progress: SharedArrayBuffer; readonly meter: Int32Array }
  | { readonly type: "call"; readonly id: number; readonly input: Input }
  | { readonly type: "cancel"; readonly id: number; readonly reason: Failure };

/** A thread's response to a call. Its `id` identifies that call. */
export type FromThread<Output> =
  | { readonly type: "result"; readonly id: number; readonly output: Output }
  | { readonly type: "failure"; readonly id: number; readonly failure: Failure };

/**
 * Serves the calls that the main thread sends to this thread. Call it once, from the thread's
 * entry file.
 *
 * @param handle - handles one call. Calls start in the order in which they were made, but run
 *   concurrently. The signal aborts if the caller cancels the call. Work for a tenant must start
 *   with `beginWork`, and long work must call `reportProgress`.
 */
export function serveCalls<Input, Output>(handle: CallHandler<Input, Output>): void {
  invariant(parentPort, "serveCalls must run in a worker thread");
  startWorkerCollections();
  protectZlib();
  // V8 discards all optimized code that uses typed arrays when a thread first transfers a buffer.
  // That would be at the end of the first large task, so we get it over with now.
  new ArrayBuffer(1).transfer();
  const port = parentPort;
  const running = new Map<number, AbortController>();

  async function handleCall(id: number, input: Input): Promise<void> {
    const abort = new AbortController();
    if (running.size === 0) measureOwnMemory().restart();
    running.set(id, abort);
    try {
      const result = await handle(input, abort.signal).finally(noteEnd);
      const { value, buffers } = result instanceof Transferring ? result : { value: result, buffers: [] };
      const message: FromThread<Output> = { type: "result", id, output: value };
      port.postMessage(message, buffers as readonly ArrayBuffer[]);
    } catch (error) {
      const message: FromThread<Output> = { type: "failure", id, failure: encodeFailure(error) };
      port.postMessage(message);
    } finally {
      running.delete(id);
      const { growthBytes } = measureOwnMemory();
      if (growthBytes > SMALL_TASK_BYTES) noteGarbage(growthBytes);
    }
  }

  port.on("message", (message: ToThread<Input>) => {
    if (message.type === "start") {
      shareProgress(message.progress);
      shareMeter(message.meter);
    } else if (message.type === "call") void handleCall(message.id, message.input);
    else running.get(message.id)?.abort(decodeFailure(message.reason));
  });
}

/**
 * The end of a call is a step. Otherwise the watchdog would hold the time of its last step against
 * the next call, whose limit may be far lower.
 */
function noteEnd(): void {
  reportProgress();
  measureOwnMemory();
}

type CallHandler<Input, Output> = (
  input: Input,
  signal: AbortSignal,
) => Promise<Output | Transferring<Output>>;
