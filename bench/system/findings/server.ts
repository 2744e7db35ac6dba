import { goldenFlags, longPushTimeouts, type ServerProcess } from "../../../test/support/server-process.ts";
import { sleep } from "../backlog/pushes.ts";
import { cpuSecondsOf } from "../../support/process-cpu.ts";

/** The benchmark refreshes the findings itself, so the monitor is off. */
export const FLAGS = [...goldenFlags, ...longPushTimeouts, "-query-frontend.change-check-interval=0"];

export interface Target {
  readonly url: string;
  readonly tenant: string;
}

/** Calls a method with an encoded message, or with an object that is sent as JSON. */
export async function post({ url, tenant }: Target, method: string, request: object): Promise<string> {
  const isEncoded = request instanceof Uint8Array;
  const response = await fetch(`${url}/${method}`, {
    method: "POST",
    headers: { "content-type": `application/${isEncoded ? "proto" : "json"}`, "x-scope-orgid": tenant },
    body: isEncoded ? request : JSON.stringify(request),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} failed: status=${response.status} body=${text}`);
  return text;
}

/** Runs all due checks as the monitor does, and returns their number. */
export async function refresh(target: Target): Promise<number> {
  for (let count = 0; ;) {
    const response = await post(target, "hearth.v1.AnalysisService/RefreshFindings", { maxAgeMs: 7_200_000 });
    const counts = JSON.parse(response) as Record<string, number | undefined>;
    if (counts["failedChecks"]) throw new Error(`checks failed: ${response}`);
    count += counts["completedChecks"] ?? 0;
    await post(target, "hearth.v1.AnalysisService/ListFindings", {});
    if (!counts["pendingChecks"]) return count;
  }
}

/** Returns the CPU seconds that the server uses while `work` runs. */
export async function cpuOf({ pid }: ServerProcess, work: () => Promise<unknown>): Promise<number> {
  const before = cpuSecondsOf(pid);
  await work();
  return cpuSecondsOf(pid) - before;
}

/** Waits until the server uses less than 3% of a core, as it does once compaction is done. */
export async function untilIdle(server: ServerProcess, quietMs: number): Promise<void> {
  while ((await cpuOf(server, () => sleep(quietMs))) > (0.03 * quietMs) / 1000);
}
