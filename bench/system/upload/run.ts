/**
 * Measures the CPU time and memory that a server needs to ingest one large file (Linux only):
 *
 *   npm run bench -- upload [FILE...]
 *
 * Without arguments, it builds files of 100 MB from the real profiles in test/fixtures/profiles.
 */
import { readFileSync } from "node:fs";
import { basename } from "node:path";

import { realFile, expectedText } from "../../../libs/formats/test/real-files.ts";
import { goldenFlags, ServerProcess } from "../../../test/support/server-process.ts";
import { temporaryFolder } from "../../../test/support/temporary-folder.ts";

const SIZE_BYTES = 100e6;
const UPLOADS = 8;
const WITHOUT_COMPACTION = "-target=distributor,segment-writer,metastore";
const LARGEST = "dd-event-with-type-zero.jfr";
const CLOCK_TICKS_PER_SECOND = 100;

const BUILT_IN: Record<string, () => Buffer> = {
  "JFR, chunks of 1 to 2 MB": () => repeated(realFile(LARGEST)),
  "JFR, async-profiler": () => repeated(realFile("ap44-all-jdk25.jfr")),
  "JFR, small JDK chunks": () => repeated(realFile("jdk17-three-chunks.jfr")),
  "folded, repeated stacks": () => repeated(realFile("ap44-threads-ann.collapsed")),
  "folded, distinct stacks": distinctStacks,
};

const files = process.argv.slice(2).map((path) => [basename(path), () => readFileSync(path)] as const);
for (const [name, load] of files.length > 0 ? files : Object.entries(BUILT_IN)) {
  const folder = temporaryFolder("bench-upload");
  try {
    process.stdout.write(`${name.padEnd(28)}${await measure(load(), folder.path)}\n`);
  } finally {
    folder.remove();
  }
}

/**
 * Uploads the file to a fresh server several times, and counts the CPU time of all threads until
 * the file is stored. The first upload also includes the time for JIT-compiling the parser.
 */
async function measure(file: Buffer, dir: string): Promise<string> {
  await using server = await ServerProcess.start({
    dir,
    flags: [...goldenFlags, WITHOUT_COMPACTION],
    isTuned: true,
  });
  // The first push starts the worker thread.
  await upload(server.url, Buffer.from("main 1"));
  const megabytes = file.length / 1e6;
  const usage = [usageOf(server.pid)];
  for (let round = 0; round < UPLOADS; round++) {
    await upload(server.url, file);
    usage.push(usageOf(server.pid));
  }
  const rates = usage
    .slice(1)
    .map(({ cpuSeconds }, round) => Math.round(megabytes / (cpuSeconds - usage[round]!.cpuSeconds)));
  const later = rates.slice(1).toSorted((a, b) => a - b);
  return (
    `${megabytes.toFixed(0)} MB; MB per CPU second: first ${rates[0]}, ` +
    `later ${later[later.length >> 1]} (${later[0]} to ${later.at(-1)}); ` +
    `peak memory in MB: ${usage[0]!.peakMb} before, ${usage.at(-1)!.peakMb} after`
  );
}

async function upload(url: string, body: Buffer): Promise<void> {
  const response = await fetch(`${url}/ingest?name=bench&from=now`, {
    method: "POST",
    headers: { "x-scope-orgid": "bench" },
    body,
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`upload failed: ${response.status} ${text}`);
}

function usageOf(pid: number): { cpuSeconds: number; peakMb: number } {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  const [userTicks, systemTicks] = stat.slice(stat.lastIndexOf(")")).split(" ").slice(12);
  const [, peakKib] = /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8")) ?? [];
  return {
    cpuSeconds: (Number(userTicks) + Number(systemTicks)) / CLOCK_TICKS_PER_SECOND,
    peakMb: Math.round((Number(peakKib) * 1024) / 1e6),
  };
}

function repeated(file: Buffer): Buffer {
  return Buffer.alloc(Math.ceil(SIZE_BYTES / file.length) * file.length, file);
}

/** Repeats the stacks of a real Java service, each time under a different thread name. */
function distinctStacks(): Buffer {
  const stacks = new Set(
    expectedText(LARGEST, "tsv")
      .trimEnd()
      .split("\n")
      .map((line) => line.split("\t")[3]),
  );
  const ofThread = (thread: number): Buffer =>
    Buffer.from([...stacks].map((stack) => `thread-${thread};${stack} 1\n`).join(""));
  const length = Math.ceil(SIZE_BYTES / ofThread(0).length);
  return Buffer.concat(Array.from({ length }, (_, thread) => ofThread(thread)));
}
