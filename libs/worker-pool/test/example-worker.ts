/** Example tasks used by the `WorkerPool` tests. */
import { once } from "node:events";
import { type MessagePort, threadId } from "node:worker_threads";
import { InvalidArgumentError, InvariantError, ResourceExhaustedError } from "@hearth/errors";

import { transferring, workerTask } from "../src/index.ts";

export const double = workerTask((value: number) => value * 2);

export const whoRuns = workerTask(() => threadId);

export const reverse = workerTask((input: { bytes: Uint8Array }) => {
  const bytes = new Uint8Array(input.bytes).reverse();
  const result = { bytes, lengthBefore: 0 };
  const moved = transferring(result, [bytes.buffer]);
  result.lengthBefore = bytes.length;
  return moved;
});

export const fail = workerTask(
  async (kind: "reject" | "limit" | "bug" | "plain" | "text"): Promise<never> => {
    switch (kind) {
      case "reject":
        throw new InvalidArgumentError("bad columns: row=3");
      case "limit":
        throw new ResourceExhaustedError(
          { reason: "overloaded", problem: "too much: limit=5", setting: "-limit" },
          { retryAfterMs: 250 },
        );
      case "bug":
        throw new InvariantError("offsets ascend");
      case "plain":
        throw new RangeError("out of range");
      default:
        // oxlint-disable-next-line typescript/only-throw-error, no-throw-literal
        throw "a text";
    }
  },
);

export const spin = workerTask((): never => {
  for (;;);
});

/** Fails as a decoder does that takes every error for corruption. */
export const allocate = workerTask((sizeBytes: number) => {
  try {
    return new ArrayBuffer(sizeBytes).byteLength;
  } catch (cause) {
    throw new InvalidArgumentError("cannot decode", { cause });
  }
});

export const crash = workerTask((): never => process.exit(1));

export const receive = workerTask(
  async (port: MessagePort): Promise<unknown> => (await once(port, "message"))[0],
);
