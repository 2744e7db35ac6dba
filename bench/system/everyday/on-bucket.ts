/** Measures what an ordinary day costs on a bucket like S3. run.ts describes the parts. */
import { systemClock } from "@hearth/runtime";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";

import { describeBill, describeRequests, SlowBucket } from "../../../test/support/slow-bucket.ts";
import { temporaryFolder } from "../../../test/support/temporary-folder.ts";
import { annotateServices, listServices } from "../../fleet/questions.ts";
import { percentile } from "../../support/statistics.ts";
import { ask, type Call } from "../aging/ask.ts";
import { hasJobs } from "../aging/serve.ts";
import { announce } from "./day.ts";
import { Ingest } from "./ingest.ts";
import { type Installation, startInstallation, type Tuning } from "./installation.ts";
import { encodePush, Load } from "./load.ts";
import type { Options, SlowBucketOptions } from "./options.ts";
import { last } from "./person.ts";
import { chart, flameGraph, podList } from "./questions.ts";
import { Server } from "./server.ts";

/** The blocks of a shard after a day, oldest first: those of level 3, level 2 and level 1. */
const HISTORY_BLOCKS = [
  { count: 35, minutes: 40, profilesPerService: 2 },
  { count: 3, minutes: 10, profilesPerService: 4 },
  { count: 5, minutes: 1, profilesPerService: 2 },
];
const NO_CHECKS = "-query-frontend.change-check-interval=0";
/** Each push of the history becomes one block per shard, which is not merged with others. */
const FOR_HISTORY: Tuning = {
  flags: ["-metastore.index.cleanup-interval=1s"],
  levels: [{ maxbytes: 1 }, { maxbytes: 1 }, { maxbytes: 1 }],
};
/** Round trips are counted at this latency, which exceeds most of the work between two reads. */
const COUNTING_LATENCY_MS = 300;
/** The leader looks for due rollups every 10 seconds. */
const QUIET_MS = 12_000;
/** After this long, merges and removals have adjusted to a change of the load. */
const RAMP_MS = 30_000;

interface Bench {
  readonly bucket: SlowBucket;
  readonly installation: Installation;
  readonly server: Server;
  readonly load: Load;
}

/** @returns the exit code. */
export async function measureOnBucket(options: Options, own: SlowBucketOptions): Promise<number> {
  const has = (part: string): boolean => own.parts.includes(part);
  await using opened = new AsyncDisposableStack();
  const { path: dir } = opened.adopt(temporaryFolder("everyday"), (folder) => folder.remove());
  const load = new Load(options);
  const bucket = opened.use(await SlowBucket.start());
  announce("start");
  const installation = opened.use(
    await startInstallation({ dir, bucket }, own, has("queries") ? FOR_HISTORY : {}),
  );
  const { url: pushUrl, pid } = installation.processOf("distributor");
  const server = new Server({
    name: "hearth",
    url: installation.processOf("query-frontend").url,
    pushUrl,
    pid,
  });
  const bench = { bucket, installation, server, load };
  if (has("queries")) await sendHistory(bench);
  // After the load, we would have to wait ten minutes for its last checks for regressions.
  if (has("rest")) {
    await systemClock.sleep(RAMP_MS);
    await printBill("at rest", bench);
  }
  if (has("load") || has("queries")) {
    const ingest = new Ingest([server], load);
    ingest.start();
    await systemClock.sleep(RAMP_MS);
    if (has("load")) await measureLoad(bench);
    if (has("queries")) await measureQueries(bench, ingest, own.ask);
    await ingest.stop();
  }
  return server.faultCount > 0 ? 1 : 0;
}

async function sendHistory({ bucket, installation, server, load }: Bench): Promise<void> {
  announce("history");
  bucket.fixedLatencyMs = () => 0;
  const blocks = HISTORY_BLOCKS.flatMap((kind) => Array.from({ length: kind.count }, () => kind));
  let startMs = systemClock.nowMs() - MINUTE_MS * blocks.reduce((sum, { minutes }) => sum + minutes, 0);
  let turn = 0;
  for (const { minutes, profilesPerService } of blocks) {
    const count = profilesPerService * load.options.serviceCount;
    const profiles = Array.from({ length: count }, (_, i) => ({
      profile: load.history[turn++ % load.history.length]!,
      unixMs: Math.round(startMs + (i / count) * minutes * MINUTE_MS),
    }));
    // Concatenated protobuf messages are one message with the series of all.
    await server.push(
      profiles,
      Buffer.concat(profiles.map(({ profile, unixMs }) => encodePush(profile, unixMs))),
    );
    startMs += minutes * MINUTE_MS;
  }
  announce("compaction");
  for (let busyAtMs = systemClock.monotonicMs(); systemClock.monotonicMs() < busyAtMs + QUIET_MS;) {
    if (await hasJobs(installation.processOf("metastore"))) busyAtMs = systemClock.monotonicMs();
    await systemClock.sleep(250);
  }
  await installation.restart(["metastore"], {});
  bucket.fixedLatencyMs = () => undefined;
}

async function measureLoad(bench: Bench): Promise<void> {
  const { server, load } = bench;
  server.acknowledgementsMs = [];
  await printBill(`with ${(1000 / load.gapMs).toFixed(1)} profiles a second`, bench);
  const [median, p99] = [0.5, 0.99].map((share) => percentile(server.acknowledgementsMs, share).toFixed(0));
  console.log(`acknowledgements: median ${median} ms, 99th percentile ${p99} ms\n`);
}

async function printBill(title: string, { bucket, load }: Bench): Promise<void> {
  announce(title);
  bucket.takeRequests();
  await systemClock.sleep(load.options.aloneMs);
  console.log(`The bill ${title}:\n${describeBill(bucket.takeRequests(), load.options.aloneMs)}\n`);
}

async function measureQueries(bench: Bench, ingest: Ingest, selection: RegExp): Promise<void> {
  const { bucket, installation } = bench;
  announce("queries");
  const isReader = (client: string): boolean => client === "all" || client.startsWith("query-");
  bucket.fixedLatencyMs = (client) => (isReader(client) ? COUNTING_LATENCY_MS : undefined);
  console.log(`Queries with empty caches, when each request takes ${COUNTING_LATENCY_MS} ms:`);
  for (const steps of questionsOf(bench)) {
    if (!Object.keys(steps).some((title) => selection.test(title))) continue;
    // Ingest pauses for the restart, which in a single process would make pushes fail.
    await ingest.suspendDuring(() =>
      installation.restart(["query-backend", "query-frontend"], { flags: [NO_CHECKS] }),
    );
    for (const [title, send] of Object.entries(steps)) {
      bucket.takeRequests();
      const startMs = systemClock.monotonicMs();
      await send(title);
      const seconds = (systemClock.monotonicMs() - startMs) / 1000;
      const reads = bucket
        .takeRequests()
        .filter(
          ({ client, operation, key }) =>
            isReader(client) && operation === "get" && /^(?:blocks|segments)\//u.test(key),
        );
      console.log(`${title.padEnd(30)} ${seconds.toFixed(1).padStart(5)} s, ${describeRequests(reads)}`);
    }
  }
  bucket.fixedLatencyMs = () => undefined;
  console.log();
}

/** Each question starts with empty caches. Some have a second step, which follows the first. */
function questionsOf({ server, load }: Bench): Record<string, (title: string) => Promise<unknown>>[] {
  async function send<Body>(call: Call): Promise<Body> {
    return (await ask<Body>(server.target.url, call)).body;
  }
  const startPages = [3, 24].map((hours) => {
    const range = { start: 0, end: 0 };
    return {
      [`start page, ${hours} h`]: () => {
        range.end = systemClock.nowMs();
        range.start = range.end - hours * HOUR_MS;
        return listServices(send, range);
      },
      [`  then its anomalies, ${hours} h`]: () => annotateServices(send, range),
    };
  });
  return [
    { "flame graph, 5 min": (title) => server.ask(title, flameGraph(last(5 * MINUTE_MS, 0))) },
    { "flame graph, 1 h": (title) => server.ask(title, flameGraph(last(HOUR_MS, 1))) },
    { "flame graph, 24 h": (title) => server.ask(title, flameGraph(last(DAY_MS, 2))) },
    { "label values, 24 h": (title) => server.ask(title, podList(last(DAY_MS, 3), load.options.podCount)) },
    {
      "chart by service, 24 h": (title) =>
        server.ask(title, chart(last(DAY_MS), ["service_name"], 2 * MINUTE_MS)),
    },
    { "flame graph of all, 1 h": (title) => server.ask(title, flameGraph(last(HOUR_MS))) },
    ...startPages,
  ];
}
