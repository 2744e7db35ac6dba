import { once } from "node:events";
import { mkdtemp, readdir, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { expect, it } from "@jest/globals";

it("leaves no file open when a thread is ended during its reads", async () => {
  await using resources = new AsyncDisposableStack();
  const dir = await mkdtemp(join(tmpdir(), "hearth-ended-"));
  resources.defer(() => rm(dir, { recursive: true }));
  await writeFile(join(dir, "object"), "content");
  const { ino } = await stat(join(dir, "object"));
  const worker = new Worker(new URL("./reading-worker.ts", import.meta.url), { workerData: dir });
  await once(worker, "message");

  await worker.terminate();

  const open = await Promise.all(
    (await readdir("/dev/fd")).map((name) => stat(`/dev/fd/${name}`).catch(() => undefined)),
  );
  expect(open.filter((file) => file?.isFile() && file.ino === ino)).toHaveLength(0);
}, 60_000);
