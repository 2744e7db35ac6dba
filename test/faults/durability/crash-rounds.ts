import { systemClock, type Random } from "@hearth/runtime";

import { ServerProcess, type ServerOptions } from "../../support/server-process.ts";
import { waitUntil } from "../../support/wait-until.ts";
import { pushUntilItFails } from "./client.ts";
import type { Ledger } from "./ledger.ts";
import { Components } from "./components.ts";
import { retryPushes } from "./retry-pushes.ts";
import { checkSettled } from "./settled-bucket.ts";
import { verify } from "./verify.ts";

const SERVICES = ["api", "billing", "cart", "delivery", "email", "fraud", "gateway", "home"] as const;
/**
 * In each round, the server is killed after it has acknowledged a random number of profiles. This
 * is the upper bound for that number.
 */
const MAX_ACKNOWLEDGEMENTS = 120;
/**
 * The maximum random delay before the server is killed. The delay makes each crash happen at a
 * different point in the flush cycle.
 */
const MAX_JITTER_MS = 60;
const MAX_STARTUP_MS = 1_200;
/**
 * How long to wait for a round's pushes to be acknowledged. The value is generous to allow for a
 * busy machine.
 */
const PUSH_TIMEOUT_MS = 60_000;

export interface RoundReport {
  readonly offenses: readonly string[];
  /** The number of profiles acknowledged in this round. */
  readonly acknowledgedCount: number;
}

/**
 * Runs one round of the crash test. It starts the server on the data left by the previous crash and
 * verifies every profile sent so far. It then retries pushes as real clients would, verifies the
 * data again, and finally kills the server under full load.
 */
export async function crashRound(
  options: ServerOptions,
  ledger: Ledger,
  random: Random,
): Promise<RoundReport> {
  const before = ledger.acknowledgedCount;
  await crashWhileStarting(options, random);
  const server = await ServerProcess.start(options);
  try {
    const offenses = [
      ...(await check(server, ledger, "after the restart")),
      ...(await retryPushes(server.url, ledger, random)),
      ...(await check(server, ledger, "after the retries")),
    ];
    await crashUnderLoad(server, ledger, random);
    return { offenses, acknowledgedCount: ledger.acknowledgedCount - before };
  } finally {
    await server.kill("SIGKILL");
  }
}

/**
 * Starts the server one last time, verifies every profile while no pushes are running, and shuts
 * the server down cleanly.
 */
export async function finalCheck(options: ServerOptions, ledger: Ledger): Promise<readonly string[]> {
  await using server = await ServerProcess.start(options);
  return await check(server, ledger, "at the end");
}

/**
 * Runs compaction to completion, and then checks that the objects in the bucket match the index.
 * Stop any server that uses `dir` before calling this.
 */
export async function settle(dir: string): Promise<readonly string[]> {
  await using components = await Components.start(dir, ["metastore", "compaction-worker"]);
  return (await checkSettled(components.stores)).map((problem) => `in the bucket: ${problem}`);
}

/** With a probability of 25%, launches the server and kills it during startup. */
async function crashWhileStarting(options: ServerOptions, random: Random): Promise<void> {
  if (random.next() < 0.75) return;
  const starting = await ServerProcess.launch(options);
  await systemClock.sleep(random.next() * MAX_STARTUP_MS);
  await starting.kill("SIGKILL");
}

async function crashUnderLoad(server: ServerProcess, ledger: Ledger, random: Random): Promise<void> {
  const goal = ledger.acknowledgedCount + 1 + Math.floor(random.next() * MAX_ACKNOWLEDGEMENTS);
  const clients = Promise.all(SERVICES.map((service) => pushUntilItFails(server.url, service, ledger)));
  await waitUntil(() => ledger.acknowledgedCount >= goal || !server.isRunning, {
    timeoutMs: PUSH_TIMEOUT_MS,
    what: () => `${goal} acknowledgements, got ${ledger.acknowledgedCount}\n${server.logs}`,
  });
  await systemClock.sleep(random.next() * MAX_JITTER_MS);
  await server.kill("SIGKILL");
  await clients;
}

async function check(server: ServerProcess, ledger: Ledger, when: string): Promise<string[]> {
  const { offenses, rejections } = await verify(server.url, ledger);
  return [...offenses, ...rejections].map((offense) => `${when}: ${offense}`);
}
