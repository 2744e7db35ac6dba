/**
 * Measures days of one busy service, whose distinct stacks keep growing like those of a real one:
 *
 *   npm run bench -- aging [ask] [DATA] [--dir DIR] [--compact] [--memory-limit 512MiB] [--hours 1,24]
 *     [--ask flame,again,region,analyze,compare] [--fresh] [--flag=-query-backend.client-timeout=300s]...
 *   npm run bench -- aging write --dir DIR [DATA]
 *   npm run bench -- aging merge [DATA]
 *
 *   DATA: [--pods 20] [--cores 1] [--blocks 36] [--minutes 40] [--level 3] [--release-hours 24]
 *
 * `ask` writes compacted blocks, registers them and starts a server. It prints the CPU time and the
 * peak memory of each question about the last `--hours`, and fails if one gets no answer or a wrong
 * total. The other questions are pprof, series, history, top and findings. `--compact` first lets
 * compaction finish, which builds the summaries of days. `--fresh` starts the server again for each
 * question. `--dir` keeps the data, and a later run with the same folder uses it in place of DATA.
 *
 * `write` only writes the blocks, into DIR/bucket. `merge` measures the memory of a merge, and of a
 * rewrite of its output. Its default is four blocks of level 2, of 10 minutes each.
 *
 * `--cores` counts the busy cores of each pod. The default is a day of 20 cores.
 */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";

import { temporaryFolder } from "../../test/support/temporary-folder.ts";
import { type AgedBucket, writeAgedBucket } from "./aged-bucket.ts";
import { ask, questionsAbout } from "./questions.ts";
import { compact, register, startForQuestions } from "./serve.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    pods: { type: "string", default: "20" },
    cores: { type: "string", default: "1" },
    blocks: { type: "string" },
    minutes: { type: "string" },
    level: { type: "string" },
    "release-hours": { type: "string", default: "24" },
    dir: { type: "string" },
    compact: { type: "boolean" },
    "memory-limit": { type: "string", default: "0" },
    hours: { type: "string", default: "1,24" },
    ask: { type: "string", default: "flame,again,region,analyze,compare" },
    fresh: { type: "boolean" },
    flag: { type: "string", multiple: true, default: [] },
  },
});
const [mode = "ask"] = positionals;
const names = values.ask.split(",");
const unknown = names.find((name) => !Object.hasOwn(questionsAbout(0, 0), name));
if (unknown !== undefined) throw new Error(`--ask names an unknown question: ${unknown}`);
if (!["ask", "write", "merge"].includes(mode))
  throw new Error(`unknown mode: ${mode}; use ask, write or merge`);
if (mode === "write" && values.dir === undefined) throw new Error("write needs --dir");

const temporary = temporaryFolder("aging");
try {
  const dir = resolve(values.dir ?? temporary.path);
  const bucket = bucketIn(dir);
  if (mode === "ask") await askAll(dir, bucket);
  if (mode === "merge") {
    const merged = join(temporary.path, "merged.bin");
    runMerge(["merge", merged, ...bucket.paths]);
    runMerge(["rewrite", join(temporary.path, "rewritten.bin"), merged]);
  }
} finally {
  temporary.remove();
}

/** Returns the bucket that an earlier run left in the folder, or else writes one. */
function bucketIn(dir: string): AgedBucket {
  const note = join(dir, "aging.json");
  if (existsSync(note)) return JSON.parse(readFileSync(note, "utf8")) as AgedBucket;
  const usual =
    mode === "merge" ? { blocks: 4, minutes: 10, level: 2 } : { blocks: 36, minutes: 40, level: 3 };
  const bucket = writeAgedBucket(join(dir, "bucket"), {
    pods: Number(values.pods),
    cores: Number(values.cores),
    releaseHours: Number(values["release-hours"]),
    blocks: Number(values.blocks ?? usual.blocks),
    minutes: Number(values.minutes ?? usual.minutes),
    level: Number(values.level ?? usual.level),
  });
  writeFileSync(note, JSON.stringify(bucket));
  return bucket;
}

async function askAll(dir: string, bucket: AgedBucket): Promise<void> {
  const flags = [`-memory-limit=${values["memory-limit"]}`, ...values.flag];
  if (!existsSync(join(dir, "metastore"))) await register(dir);
  if (values.compact) await compact(dir, flags);
  const questions = values.hours
    .split(",")
    .flatMap((hours) => names.map((name) => ({ name, hours: Number(hours) })));
  for (const ofOneServer of values.fresh ? questions.map((question) => [question]) : [questions]) {
    await using server = await startForQuestions(dir, flags);
    for (const question of ofOneServer) if (!(await ask(server, bucket, question))) process.exitCode = 1;
  }
}

/** Runs a merge with the settings for memory that `scripts/start.mjs` gives the server. */
function runMerge(args: readonly string[]): void {
  const script = join(import.meta.dirname, "merge-process.ts");
  execFileSync(process.execPath, ["--expose-gc", "--max-semi-space-size=8", script, ...args], {
    env: { ...process.env, MALLOC_ARENA_MAX: "2", MALLOC_MMAP_THRESHOLD_: "131072" },
    stdio: "inherit",
  });
}
