import { gzipSync } from "node:zlib";
import { HOUR_MS } from "@hearth/runtime/time-units";

import { ServerProcess } from "../../../test/support/server-process.ts";
import { sleep } from "../backlog/pushes.ts";
import { type Fleet, push, type Upload, UPLOAD_INTERVAL_MS, uploadsOf } from "./fleet.ts";
import { cpuOf, FLAGS } from "./server.ts";

const WARM_UP_ROUNDS = 4;
const MEASURED_ROUNDS = 7;

/**
 * Returns the CPU seconds per hour that a fleet's profiles take to ingest. They arrive in real
 * time, one per request. The run ends before the last level of compaction, so it understates them.
 */
export async function measureIngest(dir: string, size: Omit<Fleet, "tenant">): Promise<number> {
  await using server = await ServerProcess.start({ dir, flags: FLAGS, isTuned: true });
  const fleet = { tenant: "fleet", ...size };
  const count = size.serviceCount * size.instanceCount;
  const send = async (instance: number, rounds: number): Promise<void> => {
    const firstMs = Date.now() + Math.floor((instance / count) * UPLOAD_INTERVAL_MS);
    for (let round = 0; round < rounds; round++) {
      const timeMs = firstMs + round * UPLOAD_INTERVAL_MS;
      await sleep(Math.max(0, timeMs - Date.now()));
      const uploads = uploadsOf(fleet, instance, timeMs).map(compressed);
      await Promise.all(uploads.map((upload) => push(server.url, fleet, [upload])));
    }
  };
  const sendAll = (rounds: number) =>
    Promise.all(Array.from({ length: count }, (_, instance) => send(instance, rounds)));
  await sendAll(WARM_UP_ROUNDS);
  const seconds = await cpuOf(server, () => sendAll(MEASURED_ROUNDS));
  return (seconds * HOUR_MS) / (MEASURED_ROUNDS * UPLOAD_INTERVAL_MS);
}

function compressed({ labels, samples }: Upload): Upload {
  return {
    labels,
    samples: samples.map(({ rawProfile }) => ({ rawProfile: gzipSync(rawProfile, { level: 1 }) })),
  };
}
