/**
 * Measures days of one busy service, whose distinct stacks keep growing like those of a real one:
 *
 *   npm run bench -- aging [ask] [DATA] [--dir DIR] [--compact] [--memory-limit 512MiB]
 *     [--hours 1,24] [--ask flame,again,region,analyze,compare] [--fresh] [--repeat 3] [--exact]
 *     [--explain] [--slow-bucket] [--flag=-query-backend.client-timeout=300s]...
 *   npm run bench -- aging write --dir DIR [DATA]
 *   npm run bench -- aging merge [DATA]
 *
 *   DATA: [--pods 20] [--cores 1] [--blocks 36] [--minutes 40] [--level 3] [--release-hours 24]
 *     [--days 30]
 *
 * `ask` writes compacted blocks, registers them and starts a server. It prints the CPU time and the
 * peak memory of each question about the last `--hours`, and fails if one gets no result or a wrong
 * total. A range ends in the middle of an hour if there is enough data before that. The other
 * questions are pod, slot (one pod at any time), details (of a function, in Drilldown), pprof,
 * series, chart, labels, history, top, findings, and difference (from the exact flame graph).
 *
 * Grafana's charts are grafana and grafana-pods, in steps of two hours, and grafana-pods-10m. Over
 * 30 days, the first two should cost no more than flame:
 *
 *   npm run bench -- aging --days 30 --compact --fresh --hours 720 --ask flame,grafana,grafana-pods
 *   npm run bench -- aging --days 30 --compact --fresh --hours 168 --ask flame,grafana-pods-10m
 *
 * `--compact` first lets compaction finish, which builds the rollups. `--fresh` starts the server
 * again for each question, and `--repeat` prints the median of several runs. `--exact` forbids
 * estimates, and `--explain` prints what each query has read. `--dir` keeps the data, and a later
 * run with the same folder uses it in place of DATA. `--slow-bucket` serves the data with the latency
 * and the errors of S3, and prints each question's round trips, requests, bytes and price.
 *
 * `write` only writes the blocks, into DIR/bucket. `merge` measures the memory of a merge, and of a
 * rewrite of its output. Its default is four blocks of level 2, of 10 minutes each.
 *
 * `--cores` counts the busy cores of each pod. The default is a day of 20 cores. `--days` repeats
 * the generated blocks at earlier times, with the pods and symbols of other releases.
 */
import { execFileSync } from "node:child_process";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";

import { temporaryFolder } from "../../../test/support/temporary-folder.ts";
import { type AgedBucket, writeAgedBucket } from "./aged-bucket.ts";
import { measure, MEASURE_OPTIONS, remembered } from "./measure.ts";
import { agingQuestions } from "./questions.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    ...MEASURE_OPTIONS,
    pods: { type: "string", default: "20" },
    cores: { type: "string", default: "1" },
    blocks: { type: "string" },
    minutes: { type: "string" },
    level: { type: "string" },
    "release-hours": { type: "string", default: "24" },
    days: { type: "string", default: "0" },
    hours: { type: "string", default: "1,24" },
    ask: { type: "string", default: "flame,again,region,analyze,compare" },
  },
});
const [mode = "ask"] = positionals;
if (!["ask", "write", "merge"].includes(mode))
  throw new Error(`unknown mode: ${mode}; use ask, write or merge`);
if (mode === "write" && values.dir === undefined) throw new Error("write needs --dir");

const temporary = temporaryFolder("aging");
try {
  const dir = resolve(values.dir ?? temporary.path);
  const bucket = remembered(join(dir, "aging.json"), () => writeBucket(dir));
  if (mode === "ask") await measure(bucket, (range) => agingQuestions(bucket, range), { ...values, dir });
  if (mode === "merge") {
    const merged = join(temporary.path, "merged.bin");
    runMerge(["merge", merged, ...bucket.paths]);
    runMerge(["rewrite", join(temporary.path, "rewritten.bin"), merged]);
  }
} finally {
  temporary.remove();
}

function writeBucket(dir: string): AgedBucket {
  const usual =
    mode === "merge" ? { blocks: 4, minutes: 10, level: 2 } : { blocks: 36, minutes: 40, level: 3 };
  return writeAgedBucket(join(dir, "bucket"), {
    pods: Number(values.pods),
    cores: Number(values.cores),
    releaseHours: Number(values["release-hours"]),
    blocks: Number(values.blocks ?? usual.blocks),
    minutes: Number(values.minutes ?? usual.minutes),
    level: Number(values.level ?? usual.level),
    days: Number(values.days),
  });
}

/** Runs a merge with the settings for memory that `scripts/start.mjs` gives the server. */
function runMerge(args: readonly string[]): void {
  const script = join(import.meta.dirname, "merge-process.ts");
  execFileSync(process.execPath, ["--expose-gc", "--max-semi-space-size=4", script, ...args], {
    env: {
      ...process.env,
      MALLOC_ARENA_MAX: "2",
      MALLOC_MMAP_THRESHOLD_: "262144",
      MALLOC_TRIM_THRESHOLD_: "8388608",
    },
    stdio: "inherit",
  });
}
