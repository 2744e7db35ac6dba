import { expect, it } from "@jest/globals";
import { Threads } from "@hearth/worker-pool";

import type { ExportTask } from "../otlp/prepare-export.ts";
import { PoolPreparer } from "./preparer.ts";

it("does not change the body of an export, however large it is", async () => {
  const threads = new Threads({ role: "ingest", maxThreads: 1, idleTimeoutMs: 1000 });
  await using preparer = new PoolPreparer({ maxQueued: 1 }, threads);
  const body = Buffer.allocUnsafeSlow(9 * 2 ** 20).fill(7);
  const task = {
    tenant: "acme",
    body,
    encoding: "protobuf",
    compression: "identity",
  } as unknown as ExportTask;
  await expect(preparer.prepareExport(task, new AbortController().signal)).rejects.toThrow(
    "not valid protobuf",
  );
  expect(body.equals(Buffer.alloc(9 * 2 ** 20, 7))).toBe(true);
  await threads[Symbol.asyncDispose]();
});
