// Measures what `ExplainPeak` costs a server, compared with flame graphs.
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { seededRandom, systemClock } from "@hearth/runtime";
import { buildPprof, type FrameSketch } from "@hearth/testing";

import { loadPrograms } from "../../../libs/findings/test/rollouts/programs.ts";
import { Tenant } from "../../../test/integration/deletion/deletion-client.ts";
import { goldenFlags, longPushTimeouts, ServerProcess } from "../../../test/support/server-process.ts";
import { temporaryFolder } from "../../../test/support/temporary-folder.ts";
import { cpuSecondsOf } from "../../support/process-cpu.ts";

const USAGE = `Usage: npm run bench -- peak [--pods 100]

Pushes 20 minutes of a recorded program for each pod, with ten labels. One pod is hot for three
minutes, and later the load doubles for three. Prints the server's CPU time for each question.`;
const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const [MINUTES, INTERVAL_MS, ROUNDS] = [20, 15_000, 10];
const [HOT_POD, MORE_LOAD] = [
  [5, 8],
  [13, 16],
] as const;

const { values } = parseArgs({
  options: { pods: { type: "string", default: "100" }, help: { type: "boolean" } },
});
const startMs = systemClock.nowMs() - (MINUTES + 2) * 60_000;
const random = seededRandom(1);
const program = loadPrograms()[0]!;
/** Building a profile takes longer than storing it, so each is sent by many pods. */
const VARIANTS = 3;
if (values.help) console.log(USAGE);
else await run(Number(values.pods));

async function run(podCount: number): Promise<void> {
  const folder = temporaryFolder("peak");
  try {
    const flags = [...goldenFlags, ...longPushTimeouts, "-compaction-worker.start-delay=0s"];
    await using server = await ServerProcess.start({ dir: folder.path, flags, isTuned: true });
    const tenant = new Tenant(server.url, "bench");
    for (let minute = 0; minute < MINUTES; minute += INTERVAL_MS / 60_000)
      await tenant.call("push.v1.PusherService/Push", { series: seriesAt(minute, podCount) });
    console.log("waiting for compaction");
    await sleep(60_000);
    await measure(server, "flame graph of the range", "AnalyzeProfile", [0, MINUTES]);
    await measure(server, "flame graph of the peak alone", "AnalyzeProfile", HOT_POD);
    await measure(server, "explaining the hot pod", "ExplainPeak", HOT_POD);
    await measure(server, "explaining more load", "ExplainPeak", MORE_LOAD);
  } finally {
    folder.remove();
  }
}

function seriesAt(minute: number, podCount: number): object[] {
  const isDuring = ([from, to]: readonly [number, number]): boolean => minute >= from && minute < to;
  const weights = Array<number>(program.endpointCount).fill(isDuring(MORE_LOAD) ? 2 : 1);
  const usual = Array.from({ length: VARIANTS }, () => profileAt(minute, weights));
  return Array.from({ length: podCount }, (_, pod) => {
    const isHot = pod === 0 && isDuring(HOT_POD);
    const others = Object.fromEntries(
      [2, 3, 4, 5, 7, 10, 20, 25, 50].map((n) => [`group_${n}`, `g${pod % n}`]),
    );
    const labels = Object.entries({
      __name__: "process_cpu",
      service_name: "shop",
      pod: `shop-${pod}`,
      ...others,
    });
    return {
      labels: labels.map(([name, value]) => ({ name, value })),
      samples: [
        { rawProfile: isHot ? profileAt(minute, weights.with(0, 2 * podCount)) : usual[pod % VARIANTS] },
      ],
    };
  });
}

function profileAt(minute: number, weights: readonly number[]): string {
  const { names, files, parent, name, line } = program.tree;
  const stackOf = (node: number): FrameSketch[] =>
    node === 0
      ? []
      : [
          { name: names[name[node]!]!, file: files[name[node]!]!, line: line[node]! },
          ...stackOf(parent[node]!),
        ];
  const recorded = program.minuteOf("base", weights, random);
  const profile = buildPprof({
    sampleTypes: [["cpu", "nanoseconds"]],
    periodType: ["cpu", "nanoseconds"],
    period: 1e7,
    timeNanos: BigInt(startMs + 60_000 * minute) * 1_000_000n,
    durationNanos: BigInt(INTERVAL_MS) * 1_000_000n,
    samples: recorded.nodes.map((node, i) => ({ stack: stackOf(node), values: [recorded.values[i]!] })),
  });
  return Buffer.from(profile).toString("base64");
}

/**
 * The first half of the rounds warms the server up. Each has its own times, to evade the caches.
 */
async function measure(
  { url, pid }: ServerProcess,
  title: string,
  method: string,
  [from, to]: readonly [number, number],
): Promise<void> {
  let [before, response] = [0, {} as { outcome?: string }];
  for (let round = 0; round < 2 * ROUNDS; round++) {
    if (round === ROUNDS) before = cpuSecondsOf(pid);
    const timeOf = (minute: number): number => startMs + 60_000 * minute + 100 * round;
    const times =
      method === "ExplainPeak"
        ? { start: timeOf(0), end: timeOf(MINUTES), windowStart: timeOf(from), windowEnd: timeOf(to) }
        : { start: timeOf(from), end: timeOf(to) };
    const request = { profileTypeId: CPU, labelSelector: '{service_name="shop"}', ...times };
    response = (await new Tenant(url, "bench").call(
      `hearth.v1.AnalysisService/${method}`,
      request,
    )) as object;
  }
  console.log(
    `${title}: ${((1000 * (cpuSecondsOf(pid) - before)) / ROUNDS).toFixed(0)} ms. ${response.outcome ?? ""}`,
  );
}
