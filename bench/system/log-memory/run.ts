/**
 * Writes days of the metastore's log within minutes, to show whether its memory levels off:
 *
 *   npm run bench -- log-memory [--entries 2000000] [--entry-bytes 512]
 *
 * The log has the caches of a process with 512 MiB, and no index. It is cut by the default numbers
 * of entries alone. A server also limits it in bytes, so larger entries overstate its memory here.
 */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";

import { defaultsOf } from "@hearth/config";
import { metastoreSettings } from "@hearth/metastore";
import { scaleLimits } from "@hearth/runtime";

import { temporaryFolder } from "../../../test/support/temporary-folder.ts";
import { startLog } from "../../micro/metastore.bench.ts";
import { usedBytes } from "../../support/used-bytes.ts";

const MIB = 2 ** 20;
const WRITERS = 64;
const LINES = 20;

const { values } = parseArgs({
  options: {
    entries: { type: "string", default: "2000000" },
    "entry-bytes": { type: "string", default: "512" },
  },
});
const { signal } = new AbortController();
const { trailingLogs, snapshotThresholdEntries } = defaultsOf(metastoreSettings);
scaleLimits(512 * MIB);
const folder = temporaryFolder("log-memory");
process.once("exit", () => folder.remove());
await using log = await startLog(folder.path, trailingLogs);

function residentBytes(field: string): number {
  return 1024 * Number.parseInt(readFileSync("/proc/self/status", "utf8").split(`${field}:`)[1]!);
}

function diskBytes(): number {
  const dir = join(folder.path, "log");
  const sizes = readdirSync(dir).map(
    (name) => statSync(join(dir, name), { throwIfNoEntry: false })?.size ?? 0,
  );
  return sizes.reduce((sum, size) => sum + size, 0);
}

const write = () => log.propose(new Uint8Array(Number(values["entry-bytes"])), signal);
console.log("entries, and MiB of: heap and buffers / resident, anonymous / resident, files / disk");
for (let line = 0; line <= LINES; line++) {
  while (log.status().lastIndex < (Number(values.entries) * line) / LINES) {
    await Promise.all(Array.from({ length: WRITERS }, write));
    if (log.sinceSnapshot.entryCount < snapshotThresholdEntries) continue;
    await log.takeSnapshot(signal);
    // At its real pace, a server collects its garbage many times between two snapshots.
    globalThis.gc!();
  }
  const sizes = [usedBytes(), residentBytes("RssAnon"), residentBytes("RssFile"), diskBytes()];
  console.log(log.status().lastIndex, sizes.map((size) => Math.round(size / MIB)).join(" / "));
}
