/** The worker entry file used by the `StatefulThreads` tests. */
import { once } from "node:events";
import { getPriority } from "node:os";
import { type MessagePort, threadId, workerData } from "node:worker_threads";
import { NotFoundError } from "@hearth/errors";

import { beginWork, serveCalls, transferring } from "../src/index.ts";

const { port } = workerData as { port: MessagePort };
const bytes = Uint8Array.of(1, 2, 3);
const abortReasons: string[] = [];
const hoard: Uint8Array[] = [];

const commands = {
  threadId: () => threadId,
  niceness: () => getPriority(),
  receive: async (signal: AbortSignal): Promise<unknown> => {
    signal.addEventListener("abort", () => abortReasons.push((signal.reason as Error).message));
    return (await once(port, "message", { signal }))[0];
  },
  hoard: () => hoard.push(new Uint8Array(100 * 2 ** 20)),
  abortReasons: () => abortReasons.join(),
  transfer: () => transferring(bytes, [bytes.buffer]),
  bytesLeft: () => bytes.length,
  fail: () => Promise.reject(new NotFoundError("no such block")),
  exit: () => process.exit(1),
  crash: () =>
    new Promise(() => {
      setImmediate(() => {
        throw new Error("crashed");
      });
    }),
};

export type Command = keyof typeof commands;

serveCalls(({ command, fairnessKey }: { command: Command; fairnessKey: string }, signal) => {
  beginWork(fairnessKey);
  return Promise.resolve<unknown>(commands[command](signal));
});
