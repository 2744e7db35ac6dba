import { join } from "node:path";

import type { ServerProcess } from "../../support/server-process.ts";
import { waitUntil } from "../../support/wait-until.ts";

/** The environment of a server whose {@link liveBytes} can be measured. */
export const LIVE_MEMORY_ENV = {
  NODE_OPTIONS: `--require ${JSON.stringify(join(import.meta.dirname, "report-live-memory.cjs"))}`,
};

/**
 * Returns the memory that each thread of a server still uses after a garbage collection. Resident
 * memory cannot show a small leak: under load, it rises and falls by 50 MB between collections.
 */
export async function liveBytes(server: ServerProcess): Promise<Record<string, number>> {
  const lastReport = (): RegExpExecArray | undefined =>
    Array.from(server.logs.matchAll(/^memory report \d+: (\{.*\})$/gmu)).at(-1);
  const before = lastReport()?.[0];
  process.kill(server.pid, "SIGUSR2");
  await waitUntil(() => lastReport()?.[0] !== before, {
    timeoutMs: 30_000,
    what: () => "the server reports its live memory",
  });
  return JSON.parse(lastReport()![1]!) as Record<string, number>;
}
