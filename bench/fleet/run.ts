/**
 * Measures the pages that show a whole fleet, whose services are like that of `aging`:
 *
 *   npm run bench -- fleet [ask] [DATA] [--ranges 3,24] [--ask start,functions,flame] [OPTIONS]
 *   npm run bench -- fleet write BUCKET [DATA]
 *
 *   DATA: [--services 50] [--cores 500] [--minutes 12] [--hours 50] [--full-hours 5] [--spans 0]
 *     [--ebpf]
 *   OPTIONS: --dir, --compact, --memory-limit, --fresh, --repeat, --exact, --explain,
 *     --slow-bucket and --flag, as for `aging`
 *
 * One block of `--minutes` is repeated for `--hours`, with a daily release of each service.
 * `--spans` is the share of CPU samples with a span ID. To save disk space, blocks older than
 * `--full-hours` have holes in place of most samples, and whatever needs those fails.
 *
 * With `--ebpf`, an eBPF profiler records every pod beside its SDK. `start` should then cost at
 * most 1.5 times as much.
 *
 * `ask` prints the costs of each question about the last hours that `--ranges` lists:
 *
 *   start      all queries that the start page needs to appear, which skip pending checks
 *   checks     the queries with which it then runs those checks, whose results are stored
 *   functions  the Functions tab
 *   flame      the flame graph of all services
 *   grafana    Grafana's chart by service, which should cost no more than `flame`
 *   span       a search for a span that one profile in every block has, if there are spans
 *   no-span    a search for a span that does not exist
 *
 * `write` only writes the blocks, for the tenant in $TENANT, and prints the end of the data.
 */
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";

import { temporaryFolder } from "../../test/support/temporary-folder.ts";
import { TENANT } from "../system/aging/ask.ts";
import { measure, MEASURE_OPTIONS, remembered } from "../system/aging/measure.ts";
import { writeFleetBucket } from "./fleet-bucket.ts";
import { fleetQuestions } from "./questions.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    ...MEASURE_OPTIONS,
    services: { type: "string", default: "50" },
    cores: { type: "string", default: "500" },
    minutes: { type: "string", default: "12" },
    hours: { type: "string", default: "50" },
    "full-hours": { type: "string", default: "5" },
    spans: { type: "string", default: "0" },
    ebpf: { type: "boolean", default: false },
    ranges: { type: "string", default: "3,24" },
    ask: { type: "string", default: "start,functions,flame" },
  },
});
const [mode = "ask", folder] = positionals;
const shape = {
  services: Number(values.services),
  cores: Number(values.cores),
  minutes: Number(values.minutes),
  hours: Number(values.hours),
  fullHours: Number(values["full-hours"]),
  spanShare: Number(values.spans),
  hasEbpf: values.ebpf,
};

if (mode === "ask") await askAll();
else if (mode === "write" && folder !== undefined)
  console.log(String(writeFleetBucket(folder, { ...shape, tenant: process.env["TENANT"] ?? TENANT }).endMs));
else throw new Error("use the mode `ask` or `write BUCKET`");

async function askAll(): Promise<void> {
  const temporary = temporaryFolder("fleet");
  try {
    const dir = resolve(values.dir ?? temporary.path);
    const bucket = remembered(join(dir, "fleet.json"), () =>
      writeFleetBucket(join(dir, "bucket"), { ...shape, tenant: TENANT }),
    );
    await measure(bucket, (range) => fleetQuestions(bucket, range), { ...values, dir, hours: values.ranges });
  } finally {
    temporary.remove();
  }
}
