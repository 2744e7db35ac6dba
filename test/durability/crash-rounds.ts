import { systemClock, type Random } from "@hearth/runtime";

import { ServerProcess, type ServerOptions } from "../support/server-process.ts";
import { waitUntil } from "../support/wait-until.ts";
import { pushUntilItFails } from "./client.ts";
import type { Ledger } from "./ledger.ts";
import { Parts } from "./parts.ts";
import { repeatPushes } from "./repeat-pushes.ts";
import { checkSettled } from "./settled-bucket.ts";
import { verify } from "./verify.ts";

const SERVICES = ["api", "billing", "cart", "delivery", "email", "fraud", "gateway", "home"] as const;
/**
 * The server is killed after a random number of acknowledgements in a round, up to this maximum.
 */
const MAX_ACKNOWLEDGEMENTS = 120;
/** Maximum of the random delay before the kill. It covers a few flushes. */
const MAX_JITTER_MS = 60;
const MAX_STARTUP_MS = 1_200;
/** Long enough for a busy machine. */
const PUSH_TIMEOUT_MS = 60_000;

export interface RoundReport {
  readonly offenses: readonly string[];
  /** Profiles acknowledged in this round. */
  readonly acknowledgedCount: number;
}

/**
 * Runs one crash. Starts the server on the data that the previous crash left behind, and checks all
 * profiles that were ever sent. Then it repeats pushes as clients do, checks again, and kills the
 * server under full load.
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
      ...(await repeatPushes(server.url, ledger, random)),
      ...(await check(server, ledger, "after the repeats")),
    ];
    await crashUnderLoad(server, ledger, random);
    return { offenses, acknowledgedCount: ledger.acknowledgedCount - before };
  } finally {
    await server.kill("SIGKILL");
  }
}

/**
 * Checks everything once more, without concurrent pushes, and then shuts the server down normally.
 */
export async function finalCheck(options: ServerOptions, ledger: Ledger): Promise<readonly string[]> {
  await using server = await ServerProcess.start(options);
  return await check(server, ledger, "at the end");
}

/**
 * Waits until compaction is finished, and checks every object in the bucket. No server may be using
 * the folder.
 */
export async function settle(dir: string): Promise<readonly string[]> {
  await using parts = await Parts.start(dir, ["metastore", "compaction-worker"]);
  return (await checkSettled(parts.stores)).map((problem) => `in the bucket: ${problem}`);
}

/** In one out of four rounds, kills a process before it is ready. */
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
  const { offenses, refusals } = await verify(server.url, ledger);
  return [...offenses, ...refusals].map((offense) => `${when}: ${offense}`);
}
