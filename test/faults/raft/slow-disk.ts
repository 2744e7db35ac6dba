import { readFileSync } from "node:fs";
import { open, type FileHandle } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";

/**
 * This module is preloaded into a node's process to simulate a slow disk. It delays each fsync by a
 * number of milliseconds, which it reads from the file named by `SLOW_DISK_FILE`. If that file does
 * not exist, there is no delay.
 *
 * LevelDB's own fsyncs are not intercepted. Log writes are still slowed down, because a batch is
 * only acknowledged once the Raft hard state has been synced too.
 */
const path = process.env["SLOW_DISK_FILE"] ?? "";
const handle = await open(process.execPath);
const prototype = Object.getPrototypeOf(handle) as FileHandle;
await handle.close();
for (const name of ["sync", "datasync"] as const) {
  const sync = prototype[name];
  prototype[name] = async function (this: FileHandle): Promise<void> {
    await sleep(delayMs());
    await sync.call(this);
  };
}

function delayMs(): number {
  try {
    return Number(readFileSync(path, "utf8"));
  } catch {
    return 0;
  }
}
