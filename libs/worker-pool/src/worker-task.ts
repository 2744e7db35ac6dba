/**
 * Helpers for writing a worker's entry file, in which each task is a named export:
 *
 *     export const build = workerTask((input: BuildInput) => {
 *       const built = buildSegment(input);
 *       return transferring(built, [built.bytes.buffer]);
 *     });
 */
import { pathToFileURL } from "node:url";
import { move, transferableSymbol, valueSymbol } from "piscina";

import { encodeFailure, type Failure } from "./failure.ts";
import { tendWorkerMemory } from "./memory/thread-garbage.ts";

/** The result of a task as it is sent to the main thread. */
export type Outcome<O> =
  | { readonly ok: true; readonly value: O }
  | { readonly ok: false; readonly failure: Failure };

/** A function that {@link WorkerPool.run} can call in a worker. */
export type WorkerTask<I, O> = (input: I) => Promise<unknown> & { readonly output?: O };

/**
 * Wraps a task's result and lists the buffers that should be transferred to the main thread instead
 * of copied.
 */
export class Transferring<O> {
  readonly value: O;
  readonly buffers: readonly ArrayBufferLike[];

  constructor(value: O, buffers: readonly ArrayBufferLike[]) {
    this.value = value;
    this.buffers = buffers;
  }
}

/**
 * Wraps a task's result so that its buffers are transferred to the main thread instead of being
 * copied. The worker can no longer use the buffers afterward.
 *
 * @param buffers - the buffers in `value` to transfer. The list must not contain duplicates.
 */
export function transferring<O>(value: O, buffers: readonly ArrayBufferLike[]): Transferring<O> {
  return new Transferring(value, buffers);
}

/**
 * Wraps a function as a task that the main thread can call. If the function throws, the error is
 * sent back and rethrown on the main thread.
 */
export function workerTask<I, O>(
  task: (input: I) => O | Transferring<O> | Promise<O | Transferring<O>>,
): WorkerTask<I, O> {
  tendWorkerMemory();
  return async (input) => {
    try {
      const result = await task(input);
      if (!(result instanceof Transferring)) return { ok: true, value: result };
      return movable({ ok: true, value: result.value }, result.buffers);
    } catch (error) {
      return { ok: false, failure: encodeFailure(error) };
    }
  };
}

/** Names a task and its input. */
export interface TaskCall {
  /** Path of the file that exports the task. */
  readonly entryPath: string;
  readonly name: string;
  readonly input: unknown;
}

/**
 * Runs a pool's task in a thread of `StatefulThreads`, which can so stand in for `Threads`. The
 * thread's handler must return the result as it is.
 */
export async function runPoolTask({ entryPath, name, input }: TaskCall): Promise<unknown> {
  const tasks = (await import(pathToFileURL(entryPath).href)) as Record<string, WorkerTask<unknown, unknown>>;
  const result = (await tasks[name]!(input)) as Outcome<unknown> | Movable;
  return "ok" in result ? result : transferring(result[valueSymbol], result[transferableSymbol]);
}

interface Movable {
  readonly [transferableSymbol]: readonly ArrayBufferLike[];
  readonly [valueSymbol]: Outcome<unknown>;
}

/**
 * Wraps `outcome` so that the piscina thread pool transfers `buffers` to the main thread instead of
 * copying them.
 */
function movable(outcome: Outcome<unknown>, buffers: readonly ArrayBufferLike[]): unknown {
  const transferable = { [transferableSymbol]: buffers, [valueSymbol]: outcome };
  return move(transferable);
}
