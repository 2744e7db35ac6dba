import { join } from "node:path";

import { eventually } from "./eventually.ts";
import { NOW_UNIX_MS } from "./servers.ts";

/** With these flags, a server compacts at once, and estimates whatever it can. */
export const ESTIMATING = [
  `-config.file=${join(import.meta.dirname, "busy-service.yaml")}`,
  "-compaction-worker.job-poll-interval=200ms",
  "-querier.time-budget=1ms",
  "-query-frontend.change-check-interval=0",
  "-segment-writer.segment-duration=50ms",
];

const PROFILE_COUNT = 40;

/**
 * Pushes the service `busy`, whose pods `p0` and `p1` do the same work, and waits until compaction
 * has made estimates possible.
 */
export async function pushBusyService(url: string): Promise<void> {
  const stacks = Array.from(
    { length: 3000 },
    (_, i) => `main;handler${i % 7};step${i % 40};leaf${i} ${1 + (i % 3)}`,
  );
  for (let index = 0; index < PROFILE_COUNT; index++) {
    const from = NOW_UNIX_MS / 1000 - 1500 + 60 * Math.floor(index / 2);
    const query = `name=busy{pod=p${index % 2}}&from=${from}&until=${from + 60}`;
    const response = await fetch(`${url}/ingest?${query}`, { method: "POST", body: stacks.join("\n") });
    if (!response.ok) throw new Error(await response.text());
  }
  await eventually(async () => {
    const response = await fetch(
      `${url}/pyroscope/render?query=process_cpu:cpu:nanoseconds:cpu:nanoseconds{}`,
    );
    await response.arrayBuffer();
    if (!response.headers.has("x-hearth-warning")) throw new Error("the result is still exact");
  });
}
